// film clicks through the site's home page, and returns a recording of it as
// the text of an animated SVG file. A site such as GitHub runs no scripts in a picture, so the
// motions of motion.js are translated into CSS animations. The argument is the function in
// still.js, which converts a picture into the text of an SVG file.
//
// The test evaluates this whole file as one expression, so it must hold nothing but this function.
async function film(still) {
  const stage = document.querySelector(".stage");
  const captionHeight = 44;
  const travelMillis = 600;
  const restMillis = 900;
  const finalRestMillis = 2500;

  // A shot is an SVG group that is visible for one part of the recording. Its travelers are the
  // elements in it that move.
  const shots = [];
  let totalMillis = 0;

  function create(tag, attributes, ...children) {
    const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
    for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
    element.append(...children);
    return element;
  }

  function addShot(picture, travelers, millis) {
    const sentence = document.querySelector(".sentence").textContent;
    const caption = create("text", { y: 20, class: "title" }, sentence);
    caption.style.fontSize = "24px";

    const map = picture.firstChild.cloneNode(true);
    map.setAttribute("transform", `translate(0 ${captionHeight})`);
    map.append(...travelers.map(traveler => traveler.element));

    const group = create("g", {}, caption, map);
    shots.push({ group, travelers, start: totalMillis, end: totalMillis + millis });
    totalMillis += millis;
  }

  // capture adds one shot for the motion that has just begun, and one for its result.
  function capture() {
    const cover = stage.querySelector(".motion");
    if (!cover) return;

    // During a motion, motion.js covers the picture with three copies: the new picture, the earlier
    // one, and one that holds the moving elements.
    const [, earlier, lifted] = cover.children;
    const travelers = [...lifted.querySelectorAll(".on-its-way")].map(element => {
      const keyframes = element.getAnimations().flatMap(({ effect }) => effect.getKeyframes());
      return { element: element.cloneNode(true), route: keyframes.filter(key => key.translate) };
    });
    const result = stage.querySelector(":scope > svg");
    if (travelers.length > 0) {
      addShot(earlier, travelers, travelMillis);
      addShot(result, [], restMillis);
    } else {
      addShot(result, [], travelMillis + restMillis);
    }
    for (const animation of document.getAnimations()) animation.finish();
  }

  async function waitFor(selector) {
    while (!document.querySelector(selector) || stage.querySelector(".motion")) {
      await new Promise(requestAnimationFrame);
    }
    return document.querySelector(selector);
  }

  const percent = millis => ((100 * millis) / totalMillis).toFixed(2) + "%";

  function animationRule(id, keyframes, easing) {
    const animation = `animation:${id} ${totalMillis}ms ${easing} infinite`;
    return `#${id}{${animation}}@keyframes ${id}{${keyframes.join("")}}`;
  }

  // rulesFor gives IDs to the elements of a shot, and returns the CSS rules that animate them.
  function rulesFor({ group, travelers, start, end }, n) {
    group.id = "shot" + n;
    const visibility = [
      "0%{visibility:hidden}",
      `${percent(start)}{visibility:visible}`,
      `${percent(end)},to{visibility:hidden}`,
    ];

    const journeys = travelers.map(({ element, route }, i) => {
      element.id = `thing${n}-${i}`;
      const keyframes = route.map(({ computedOffset, translate }) => {
        const offset = translate.split(" ").map(length => Math.round(parseFloat(length)) + "px");
        return `${percent(start + computedOffset * (end - start))}{transform:translate(${offset})}`;
      });
      return animationRule(element.id, keyframes, "linear");
    });
    return [animationRule(group.id, visibility, "step-end"), ...journeys].join("");
  }

  new MutationObserver(capture).observe(stage, { childList: true });
  stage.querySelector("form button").click();
  const kill = await waitFor("#kill");
  const poster = shots.at(-1); // This shot is shown to readers who prefer reduced motion.
  kill.click();
  (await waitFor("#read")).click();
  await waitFor("#begin");
  totalMillis += finalRestMillis;
  shots.at(-1).end = totalMillis;

  const motion = `@media not (prefers-reduced-motion){${shots.map(rulesFor).join("")}}`;
  const hiding = `[id^=shot]:not(#${poster.group.id}){visibility:hidden}`;
  const reel = create("svg", { class: "picture" }, ...shots.map(shot => shot.group));
  stage.append(reel);
  return still(reel).replace("</style>", hiding + motion + "</style>");
}
