// Builds and updates elements. Every string becomes a text node or an attribute, never markup.

const SVG_TAGS = new Set(['svg', 'path', 'line']);

// Control characters, and those that reverse the direction of the text around them.
const INVISIBLE = /[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;

function visible(text) {
  return text.replace(INVISIBLE, (one) =>
    one === '\n' ? ' ' : `\\u${one.codePointAt(0).toString(16).padStart(4, '0')}`);
}

const present = (value) => value !== undefined && value !== null && value !== false;

function nodes(children) {
  return children.flat(Infinity).filter(present)
    .map((child) => (child instanceof Node ? child : new Text(visible(String(child)))));
}

/** Attributes and children that are false, null or undefined are left out. */
export function el(tag, attributes, ...children) {
  const element = SVG_TAGS.has(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag)
    : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (present(value)) element.setAttribute(name, value);
  }
  element.append(...nodes(children));
  return element;
}

/** Changes only what differs, so that an update keeps the focus and the selected text. */
export function fill(parent, ...children) {
  patch(parent, nodes(children));
}

function patch(parent, wanted) {
  const existing = [...parent.childNodes];
  wanted.forEach((node, index) => {
    const old = existing[index];
    if (!old) {
      parent.append(node);
    } else if (old.isEqualNode(node)) {
      // Nothing to do.
    } else if (old instanceof Element && old.nodeName === node.nodeName) {
      for (const name of old.getAttributeNames()) {
        if (!node.hasAttribute(name)) old.removeAttribute(name);
      }
      for (const { name, value } of node.attributes) old.setAttribute(name, value);
      patch(old, [...node.childNodes]);
    } else {
      old.replaceWith(node);
    }
  });
  existing.slice(wanted.length).forEach((old) => old.remove());
}

/** @param tone ok, warn, bad, busy or idle */
export function badge(tone, text, title) {
  return el('span', { class: `badge ${tone}`, title }, text);
}

export function bar(value, max, label, tone = '') {
  return el('progress', { class: tone, value, max: max || 1, 'aria-label': label });
}

/** With the thresholds of the status reasons CAPACITY_75 and CAPACITY_95. */
export function spaceBar(used, total) {
  const share = total ? used / total : 0;
  return bar(used, total, 'used space', share >= 0.95 ? 'bad' : share >= 0.75 ? 'warn' : '');
}

/** Shows what is in backquotes as a command. */
export function prose(text) {
  return text.split(/`([^`]+)`/).map((part, index) => (index % 2 ? el('code', {}, part) : part));
}

export function muted(...children) {
  return el('span', { class: 'muted' }, children);
}

/** A name that a user chose: it is cut off if it is too long, and complete in its tooltip. */
export function name(text) {
  return el('span', { class: 'name', title: visible(text) }, text);
}
