// still converts a picture on the page into the text of a self-contained SVG file. The file has its
// own white background, so that it is also readable on a site such as GitHub with a dark theme.
//
// The test evaluates this whole file as one expression, so it must hold nothing but this function.
function still(picture) {
  // An element needs one of these properties only if its value differs from its parent's.
  const inheritedProperties = [
    "fill",
    "stroke",
    "stroke-width",
    "stroke-dasharray",
    "stroke-linecap",
    "stroke-linejoin",
    "paint-order",
    "text-anchor",
    "font-size",
    "font-weight",
    "font-family",
  ];
  // An element needs one of these only if its value differs from this default.
  const defaults = { opacity: "1", transform: "none", "writing-mode": "horizontal-tb" };
  const keptAttributes =
    /^(id|x|y|dx|dy|cx|cy|r|rx|ry|d|width|height|transform|pathLength|points|writing-mode)$/;
  const omittedElements = "title, foreignObject, .pointer, .reach, .anchor";
  const margin = 20;
  picture.classList.add("still"); // look.css hides the controls.

  const canvas = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true });
  const classNames = new Map(); // Maps CSS declarations to the class generated for them.

  // portable rewrites a CSS value so that it works in a file of its own. Colors are converted to
  // hexadecimal by painting a pixel, because older viewers do not understand mixed colors.
  function portable(value) {
    const isColor = /^(rgb|oklab|color)\(/.test(value);
    if (!isColor) return value.replace(/url\(.*#/, "url(#").replace('")', ")");

    canvas.fillStyle = value;
    canvas.fillRect(0, 0, 1, 1);
    const [red, green, blue] = canvas.getImageData(0, 0, 1, 1).data;
    return "#" + [red, green, blue].map(n => n.toString(16).padStart(2, "0")).join("");
  }

  // classAttribute returns a class attribute that reproduces an element's computed style, or "" if
  // the element needs none.
  function classAttribute(element, parentStyle) {
    const style = getComputedStyle(element);
    const declarations = [];
    for (const name of [...inheritedProperties, ...Object.keys(defaults)]) {
      // A transform that is not an inline style is copied as an attribute instead.
      if (name === "transform" && !element.style.transform) continue;
      const value = style.getPropertyValue(name);
      const implied = defaults[name] ?? parentStyle?.getPropertyValue(name);
      if (value !== implied) declarations.push(`${name}:${portable(value)}`);
    }
    if (declarations.length === 0) return "";

    const rule = declarations.join(";");
    if (!classNames.has(rule)) classNames.set(rule, "c" + classNames.size);
    return ` class="${classNames.get(rule)}"`;
  }

  function roundNumbers(text) {
    return text.replace(/\d+\.\d{3,}(e-\d+)?/g, digits => Number(Number(digits).toFixed(2)));
  }

  function serializeChildren(element) {
    return [...element.childNodes].map(serialize).join("");
  }

  function serialize(node) {
    if (node.nodeType === Node.TEXT_NODE) {
      return node.data.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
    }
    if (node.matches(omittedElements) || getComputedStyle(node).display === "none") return "";

    const tag = node.localName === "a" ? "g" : node.localName;
    const content = serializeChildren(node);
    const geometry = [...node.attributes]
      .filter(({ name }) => keptAttributes.test(name))
      .map(({ name, value }) => ` ${name}="${roundNumbers(value)}"`);
    const attributes = geometry.join("") + classAttribute(node, getComputedStyle(node.parentNode));

    // Drop empty groups and texts, and unwrap groups that have no effect.
    if (!content) return tag === "g" || tag === "text" ? "" : `<${tag}${attributes}/>`;
    if (tag === "g" && !attributes) return content;
    return `<${tag}${attributes}>${content}</${tag}>`;
  }

  // contentSize returns the width of the picture, and the height that is actually used.
  function contentSize() {
    // A text is measured by its baseline, because its box depends on the installed fonts.
    const frame = picture.getBoundingClientRect();
    function bottomOf(element) {
      if (element.localName !== "text") return element.getBoundingClientRect().bottom - frame.top;
      const baseline = new DOMPoint(0, element.y.baseVal[0]?.value ?? 0);
      return baseline.matrixTransform(element.getCTM()).y + 4;
    }
    const shapes = [...picture.querySelectorAll("text, rect, circle, path")].filter(
      shape => shape.getClientRects().length > 0,
    );
    return { width: frame.width, height: Math.max(...shapes.map(bottomOf)) };
  }

  // hatchPattern returns the page's hatching, if the picture uses it.
  function hatchPattern() {
    if (![...classNames.keys()].some(rule => rule.includes("#hatch"))) return "";
    const tile = 'width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"';
    const content = serializeChildren(document.querySelector("#hatch"));
    return `<pattern id="hatch" ${tile}>${content}</pattern>`;
  }

  // Round the height up to a multiple of 10. Measurements differ slightly between machines, so a
  // height of about 200 could become either 200 or 210. Subtracting 0.37 first makes it always 200.
  const content = contentSize();
  const width = content.width + 2 * margin;
  const height = Math.ceil((content.height - 0.37) / 10) * 10 + 2 * margin;
  const size = `width="${width}" height="${height}"`;
  const viewBox = `${-margin} ${-margin} ${width} ${height}`;

  // Serializing generates the classes, so the style sheet must be built last.
  const body = `<g${classAttribute(picture)}>${serializeChildren(picture)}</g>`;
  const hatch = hatchPattern();
  const rules = [...classNames].map(([rule, name]) => `.${name}{${roundNumbers(rule)}}`);

  const { lang } = document.documentElement;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" xml:lang="${lang}" viewBox="${viewBox}" ${size}>`,
    `<style>${rules.join("")}</style>`,
    hatch,
    `<rect x="${-margin}" y="${-margin}" ${size} rx="8" fill="#fff"/>`,
    body,
    "</svg>\n",
  ].join("");
}
