/** Pieces of HTML that several sections of the page use. */
import { escapeHtml } from '../html/escape.ts'
import { codeSpans } from './code-spans.ts'
import { shownTime } from './shown-time.ts'

/** Names such as `orders-0` and `broker-1`. */
const NAME = /(?<![&#\w-])[A-Za-z_][\w.]*-\d+\b/g

/** Escaped text in which names stay on one line, and words between backticks are code. */
export function sentence(text: string): string {
  return codeSpans(text)
    .map(part => escapeHtml(part).replace(NAME, '<span class="nb">$&</span>'))
    .map((html, index) => (index % 2 === 0 ? html : `<code>${html}</code>`))
    .join('')
}

/** Returns a link that moves the report's time cursor to this time. */
export function momentLink(us: number): string {
  return `<a class="at" href="#t=${us}">${shownTime(us)}</a>`
}

/** Copies the text of the element with this id. Shown only when the script of the page runs. */
export function copyButton(id: string, label: string): string {
  return `<button type="button" class="copy js" data-copy="${id}">${label}</button>`
}

export function tableRows(rows: Iterable<readonly [name: string, value: string | number]>): string {
  return [...rows]
    .map(([name, value]) => `<tr><th scope="row">${escapeHtml(name)}</th><td>${escapeHtml(String(value))}</td></tr>`)
    .join('\n')
}

export function tableHtml(columns: readonly string[], rows: readonly (readonly string[])[]): string {
  const head = columns.map(name => `<th scope="col">${name}</th>`).join('')
  const body = rows.map(cells => `<tr>${cells.map(cell => `<td>${escapeHtml(cell)}</td>`).join('')}</tr>`)
  return `<table class="plain"><thead><tr>${head}</tr></thead><tbody>\n${body.join('\n')}\n</tbody></table>`
}
