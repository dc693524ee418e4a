// This script runs on the entry pages of a static site, / and /game, and sends the reader to the
// same page in the language that their browser prefers. If the site has none of the browser's
// languages, the reader stays, because an entry page is a complete copy. It is a classic script, so
// that it runs before anything is drawn.

// folderOf returns the site's folder for a language tag such as "zh-HK", if there is one.
function folderOf(tag) {
  if (/^zh-(Hant|TW|HK|MO)\b/i.test(tag)) return "zh-TW";
  return { en: "en", zh: "zh-CN" }[tag.split("-")[0]];
}

const preferredFolder = navigator.languages.map(folderOf).find(Boolean);
if (preferredFolder) {
  const { src, dataset } = /** @type {HTMLScriptElement} */ (document.currentScript);
  location.replace(new URL(`../${preferredFolder}/${dataset.file}${location.search}`, src));
}
