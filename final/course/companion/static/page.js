// This module runs on every page. It handles the top bar, the copy buttons and the common keyboard
// shortcuts, and it remembers what the reader has read. That record never leaves the browser.

export const $ = (selector, within = document) => within.querySelector(selector);
export const $$ = (selector, within = document) => [...within.querySelectorAll(selector)];

const words = $("#page-words").dataset;

// element creates an HTML element with the given properties and children.
export function element(tag, properties, ...children) {
  const created = Object.assign(document.createElement(tag), properties);
  created.append(...children);
  return created;
}

/**
 * passFocus moves the focus to next if it is on an element that matches the selector lost.
 *
 * @type {(lost: string, next?: HTMLElement) => void}
 */
export function passFocus(lost, next) {
  if (document.activeElement.matches(lost)) next?.focus({ preventScroll: true });
}

// recall returns the value that was remembered under a key, or null.
export function recall(key) {
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

// remember stores a value under a key. A falsy value removes the key.
export function remember(key, value) {
  try {
    if (value) localStorage.setItem(key, value);
    else localStorage.removeItem(key);
  } catch {
    // A browser may refuse to store anything. The pages work without it.
  }
}

/**
 * onKey binds a key, such as "j" or "ArrowLeft", to an action. The key is left to the browser if
 * the focused element needs it, as a text field does, or if the action does not apply.
 *
 * @param {string} key
 * @param {(event: KeyboardEvent) => void} action
 * @param {(event: KeyboardEvent) => boolean} [applies]
 */
export function onKey(key, action, applies = () => true) {
  let owners = "input:not([type=checkbox], [type=range]), textarea, dialog";
  if (!/^(Escape|Page)/.test(key)) owners += ", select";
  if (/^(Arrow|Home|End)/.test(key)) owners += ", [type=range]";
  if (key === " " || key === "Enter") owners += ", a, button, summary, [type=checkbox]";

  addEventListener("keydown", event => {
    const isModified = event.ctrlKey || event.metaKey || event.altKey;
    if (event.key !== key || isModified || !applies(event)) return;
    // Check visibility too, because a dialog keeps the focus for one frame after it has closed.
    if (event.target instanceof Element && event.target.closest(owners)?.checkVisibility()) return;
    event.preventDefault();
    action(event);
  });
}

function setUpTheme() {
  const { dataset } = document.documentElement;
  const saved = recall("theme");
  if (saved) dataset.theme = saved;

  $("#theme").onclick = () => {
    const preferred = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
    const current = dataset.theme || preferred;
    dataset.theme = current === "dark" ? "light" : "dark";
    remember("theme", dataset.theme);
  };
}

// setUpLiveTab sets up the top bar's link to the page of the live cluster. When the reader leaves
// that page, it remembers which request was on display. On other pages, it makes the link lead back
// to that request, if the request is recent. A request's traceID is the time at which it was sent.
function setUpLiveTab() {
  const maxAgeMillis = 10 * 60 * 1000;
  const tab = $("#to-live");
  if (tab.ariaCurrent) {
    addEventListener("pagehide", () => {
      remember("traceID", new URLSearchParams(location.search).get("traceID"));
    });
    return;
  }

  const sentAt = recall("traceID");
  if (Date.now() - Number(sentAt) < maxAgeMillis) tab.search = "traceID=" + sentAt;
}

// setUpTopBar hides the top bar while the reader scrolls down. It brings the bar back when they
// scroll up a little, so that they can reach it without leaving their place. After a jump, the bar
// would only cover the target.
function setUpTopBar() {
  const maxStep = 200;
  let previous = scrollY;
  addEventListener("scroll", () => {
    const rise = previous - scrollY;
    if (Math.abs(rise) < 8) return;
    $(".bar").classList.toggle("shown", scrollY < 8 || (rise > 0 && rise < maxStep));
    previous = scrollY;
  });
}

function setUpCheckboxes() {
  for (const checkbox of $$("[data-remember]")) {
    const key = "done " + checkbox.dataset.remember;
    checkbox.checked = Boolean(recall(key));
    checkbox.onchange = () => remember(key, checkbox.checked && "yes");
  }
}

// setUpDialogs makes each dialog close when its backdrop is clicked. The browser reports such a
// click with the dialog itself as the target.
function setUpDialogs() {
  for (const dialog of $$("dialog")) {
    dialog.onclick = event => {
      if (event.target === dialog) dialog.close();
    };
  }
}

// setUpPrinting unfolds the answers while the page is printed, which a style sheet cannot do.
function setUpPrinting() {
  addEventListener("beforeprint", () => {
    const folded = $$(".prose details:not([open])");
    const toggle = () => folded.forEach(details => details.toggleAttribute("open"));
    toggle();
    addEventListener("afterprint", toggle, { once: true });
  });
}

// addCopyButton adds a button that copies the commands in a code block.
export function addCopyButton(block) {
  const { copy, copied } = words;
  const code = $("code", block);
  const button = element("button", { ariaLive: "polite" }, copy);
  block.prepend(button);

  button.onblur = () => (button.textContent = copy);
  button.onclick = async () => {
    try {
      // Leave out the final newline, so that pasting the command does not run it.
      await navigator.clipboard.writeText(code.textContent.trimEnd());
      button.textContent = copied;
    } catch {
      // A remote page may use the clipboard only over HTTPS. Otherwise the reader has to copy.
      getSelection().selectAllChildren(code);
    }
  };
}

// setUpLazyDialog opens a dialog whenever the reader clicks the given control or presses the given
// key. The module that fills the dialog is not loaded until then, which keeps the first load of a
// page small.
function setUpLazyDialog({ dialog, control, key, module }) {
  const status = $("[role=status]", dialog);

  async function open(event) {
    event.preventDefault();
    dialog.showModal();
    $("input", dialog)?.select();
    status.textContent = words.loading;
    try {
      const { fill } = await import(module);
      await fill();
      status.textContent = "";
    } catch {
      status.textContent = words.failed;
    }
  }

  control.onclick = open;
  onKey(key, open);
}

setUpTheme();
setUpLiveTab();
setUpTopBar();
setUpCheckboxes();
setUpDialogs();
setUpPrinting();
setUpLazyDialog({ dialog: $("#finder"), control: $("#search"), key: "/", module: "./search.js" });
setUpLazyDialog({
  dialog: $("#drawer"),
  control: $("#to-contents"),
  key: "c",
  module: "./contents.js",
});
$$("pre.command").forEach(addCopyButton);
onKey("?", () => $("#keys").showModal());
