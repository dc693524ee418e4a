// still returns a picture of the page as an SVG file that needs nothing else. It stands on its own white, so that it can be
// read on a dark code host, too.
picture => {
  const inherited = "fill stroke stroke-width stroke-dasharray stroke-linecap stroke-linejoin paint-order text-anchor font-size font-weight font-family".split(" ");
  const own = { opacity: "1", transform: "none" }, kept = /^(x|y|dx|dy|cx|cy|r|rx|ry|d|width|height|transform|pathLength|points)$/;
  const brush = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true }), classes = new Map();

  function plain(value) { // old viewers know no mixed colours
    if (!/^(rgb|oklab|color)\(/.test(value)) return value.replace(/url\(.*#/, "url(#").replace('")', ")");
    brush.fillStyle = value;
    brush.fillRect(0, 0, 1, 1);
    return "#" + [...brush.getImageData(0, 0, 1, 1).data.slice(0, 3)].map(n => n.toString(16).padStart(2, "0")).join("");
  }
  function classOf(element, around) {
    const style = getComputedStyle(element), isSet = name => name !== "transform" || element.style.transform;
    const rule = [...inherited, ...Object.keys(own)].filter(name => isSet(name) && style.getPropertyValue(name) !== (own[name] ?? around?.getPropertyValue(name)))
      .map(name => `${name}:${plain(style.getPropertyValue(name))}`).join(";");
    if (rule && !classes.has(rule)) classes.set(rule, "c" + classes.size);
    return rule && ` class="${classes.get(rule)}"`;
  }
  const rounded = text => text.replace(/\d+\.\d{3,}(e-\d+)?/g, n => +(+n).toFixed(2));
  const inside = element => [...element.childNodes].map(write).join("");
  function write(node) {
    if (node.nodeType === Node.TEXT_NODE) return node.data.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
    if (node.matches("title, foreignObject, .pointer, .reach, .a-walk, .a-lab, .station > .marked") || getComputedStyle(node).display === "none") return "";
    const tag = node.localName === "a" ? "g" : node.localName, content = inside(node);
    const attributes = [...node.attributes].filter(a => kept.test(a.name)).map(a => ` ${a.name}="${rounded(a.value)}"`).join("") + classOf(node, getComputedStyle(node.parentNode));
    return !content ? /^(g|text)$/.test(tag) ? "" : `<${tag}${attributes}/>` : tag === "g" && !attributes ? content : `<${tag}${attributes}>${content}</${tag}>`;
  }

  // Text does not count for the height, because its box depends on the fonts of the machine. So does the rounding of a box; .37 keeps that out.
  const frame = picture.getBoundingClientRect(), { width, height } = picture.viewBox.baseVal.width ? picture.viewBox.baseVal : frame;
  const bottom = e => e.localName === "text" ? new DOMPoint(0, e.y.baseVal[0]?.value ?? 0).matrixTransform(e.getCTM()).y + 4 : e.getBoundingClientRect().bottom - frame.top;
  const used = picture.viewBox.baseVal.width ? height : Math.max(...[...picture.querySelectorAll("text, rect, circle, path")].map(bottom));
  const box = `x="-20" y="-20" width="${width + 40}" height="${Math.ceil((used - .37) / 10) * 10 + 40}"`;
  const body = `<g${classOf(picture)}>${inside(picture)}</g>`;
  const hatch = [...classes.keys()].some(rule => rule.includes("#hatch")) ? `<pattern id="hatch" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">${inside(document.querySelector("#hatch"))}</pattern>` : "";
  return `<svg xmlns="http://www.w3.org/2000/svg" xml:lang="${document.documentElement.lang}" viewBox="${box.match(/-?\d+/g).join(" ")}" ${box.slice(box.indexOf("width"))}>`
    + `<style>${[...classes].map(([rule, name]) => `.${name}{${rounded(rule)}}`).join("")}</style>${hatch}<rect ${box} rx="8" fill="#fff"/>${body}</svg>\n`;
}
