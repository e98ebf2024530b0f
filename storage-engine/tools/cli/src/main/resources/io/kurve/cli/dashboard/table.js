// A table with search, sorting and pages. Only the current page's rows are in the document.

import { el, fill } from './dom.js';
import { number } from './format.js';

const PAGE_SIZES = [10, 50, 1000];
export const COLLATOR = new Intl.Collator('en', { numeric: true });

/** Unknown values come last in both directions. */
function compare(one, other, direction) {
  const missing = (value) => value === undefined || value === null || value === '' || Number.isNaN(value);
  if (missing(one) || missing(other)) return missing(one) - missing(other);
  return direction * (typeof one === 'string' ? COLLATOR.compare(one, other) : one - other);
}

export class Table {
  #columns;
  #noun;
  #root;
  #search;
  #head = el('tr', {});
  #body = el('tbody', {});
  #empty = el('p', { class: 'empty' });
  #range = el('span', {});
  #previous = el('button', { type: 'button' }, 'Previous');
  #next = el('button', { type: 'button' }, 'Next');
  #pageSize = el('select', { 'aria-label': 'Rows on a page' },
    PAGE_SIZES.map((rows) => el('option', { value: rows }, `${number(rows)} rows`)));
  #pager = el('div', { class: 'pager' }, this.#range, this.#pageSize, this.#previous, this.#next);
  #rows = [];
  #whenEmpty = '';
  #page = 0;
  #order = null;

  /**
   * @param columns each with `title`; `value`, by which it sorts, and is searched if that is a
   *     string; and optionally `cell`, `numeric`, `help`, and `optional` to hide it while it is empty
   */
  constructor(section, noun, columns) {
    this.#columns = columns;
    this.#noun = noun;
    this.#search = el('input', { type: 'search', placeholder: `Search ${noun}`, 'aria-label': `Search ${noun}` });
    section.header.append(this.#search);
    this.#root = el('div', { class: 'scroll' }, el('table', {}, el('thead', {}, this.#head), this.#body));
    section.add('table').append(this.#root, this.#empty, this.#pager);

    this.#search.addEventListener('input', () => this.#turnTo(0));
    this.#pageSize.addEventListener('change', () => this.#turnTo(0));
    this.#previous.addEventListener('click', () => this.#turnTo(this.#page - 1));
    this.#next.addEventListener('click', () => this.#turnTo(this.#page + 1));
    this.#head.addEventListener('click', ({ target }) => {
      const column = columns.find(({ title }) => title === target.dataset.sort);
      if (column) {
        const first = column.numeric ? -1 : 1;
        this.#order = { column, direction: this.#order?.column === column ? -this.#order.direction : first };
        this.#turnTo(0);
      }
    });
  }

  /** @param rows in the order in which they are shown until the user sorts them; undefined if unknown */
  show(rows, whenEmpty) {
    this.#rows = rows ?? [];
    this.#whenEmpty = rows ? whenEmpty : '';
    this.#render();
  }

  /** Searches for the rows that have exactly this value, or stops doing so. */
  toggleSearch(value) {
    const quoted = `"${value}"`;
    this.#search.value = this.#search.value === quoted ? '' : quoted;
    this.#turnTo(0);
  }

  #turnTo(page) {
    this.#page = page;
    this.#render();
  }

  #matching() {
    const words = [...this.#search.value.toLowerCase().matchAll(/"(.+?)"(?!\S)|\S+/g)];
    const searched = this.#columns.filter((column) => !column.numeric);
    const rows = this.#rows.filter((row) => {
      const values = words.length && searched.map((column) => (column.value(row) ?? '').trim().toLowerCase());
      return words.every(([word, quoted]) =>
        (quoted ? values.includes(quoted) : values.some((value) => value.includes(word))));
    });
    if (this.#order) {
      const { column, direction } = this.#order;
      rows.sort((one, other) => compare(column.value(one), column.value(other), direction));
    }
    return rows;
  }

  #render() {
    const rows = this.#matching();
    const pageSize = Number(this.#pageSize.value);
    const lastPage = Math.max(0, Math.ceil(rows.length / pageSize) - 1);
    this.#page = Math.min(this.#page, lastPage);
    const first = this.#page * pageSize;
    const shown = rows.slice(first, first + pageSize);
    const columns = this.#columns.filter((column) => !column.optional || this.#rows.some(column.value));

    fill(this.#head, columns.map((column) => el('th', {
      scope: 'col',
      class: column.numeric && 'numeric',
      'aria-sort': this.#order?.column === column && (this.#order.direction > 0 ? 'ascending' : 'descending'),
    }, el('button', { type: 'button', 'data-sort': column.title, title: column.help }, column.title))));
    fill(this.#body, shown.map((row) => el('tr', { class: row.selected && 'selected' }, columns.map((column) =>
      el('td', { class: column.numeric && 'numeric' }, (column.cell ?? column.value)(row))))));

    const noMatch = `None of the ${number(this.#rows.length)} ${this.#noun} matches.`;
    fill(this.#empty, !rows.length && (this.#rows.length ? noMatch : this.#whenEmpty));
    fill(this.#range, `${number(first + 1)}–${number(first + shown.length)} of ${number(rows.length)}`);
    this.#root.hidden = !rows.length;
    this.#search.hidden = !this.#rows.length;
    this.#pager.hidden = rows.length <= PAGE_SIZES[0];
    this.#previous.disabled = this.#page === 0;
    this.#next.disabled = this.#page === lastPage;
  }
}
