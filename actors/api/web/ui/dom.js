// Describes elements, and brings the document in line with a description. Elements that stay are changed in place, so
// focus, selection and scrolling survive each sample. Text enters the document as text nodes alone.

const SVG = new Set(['svg', 'path', 'line', 'g', 'rect', 'text', 'title']);
const described = new WeakMap(); // element → the attributes that it was last given

// h('td.number', {title: '…'}, children…). Attributes that begin with "on" are handlers; one that is false or null is left
// out. An element whose `key` changes is made anew. A child that is false or null keeps its place.
export function h(selector, ...rest) {
  const [tag, ...classes] = selector.split('.');
  const given = rest[0]?.constructor === Object && !rest[0].children ? rest.shift() : {};
  const attributes = {...given, class: [...classes, given.class].filter(Boolean).join(' ') || null};
  return {tag, attributes, children: rest.flat(Infinity)};
}

function setAttributes(element, wanted) {
  const before = described.get(element) ?? {};
  for (const name of new Set([...Object.keys(before), ...Object.keys(wanted)])) {
    const value = wanted[name];
    if (name === 'key' || value === before[name]) continue;
    if (name.startsWith('on')) element[name] = value ?? null;
    else if (value === false || value == null) element.removeAttribute(name);
    else element.setAttribute(name, value === true ? '' : value);
  }
  described.set(element, wanted);
}

function patched(node, wanted) {
  if (!wanted?.tag) {
    const text = wanted === false || wanted == null ? '' : String(wanted);
    if (node?.nodeType !== Node.TEXT_NODE) return document.createTextNode(text);
    if (node.data !== text) node.data = text;
    return node;
  }
  if (node?.localName !== wanted.tag || described.get(node)?.key !== wanted.attributes.key)
    node = SVG.has(wanted.tag) ? document.createElementNS('http://www.w3.org/2000/svg', wanted.tag) : document.createElement(wanted.tag);
  setAttributes(node, wanted.attributes);
  show(node, wanted.children);
  return node;
}

// Makes `children` the content of `parent`.
export function show(parent, children) {
  children.forEach((wanted, at) => {
    const old = parent.childNodes[at];
    const node = patched(old, wanted);
    if (!old) parent.append(node);
    else if (node !== old) old.replaceWith(node);
  });
  while (parent.childNodes.length > children.length) parent.lastChild.remove();
}

let painter = () => {};
let asked = false;

export function paintWith(paint) {
  painter = paint;
}

// Paints once for all calls until the next frame.
export function redraw() {
  if (asked) return;
  asked = true;
  requestAnimationFrame(() => {
    asked = false;
    painter();
  });
}

// Tells a screen reader, without interrupting it.
export function announce(text) {
  document.getElementById('said').textContent = text;
}
