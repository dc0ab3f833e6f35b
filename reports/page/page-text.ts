/** Pieces of HTML that several sections of the page use. */
import { escapeHtml } from '../html/escape.ts'
import { codeSpans } from './code-spans.ts'
import { shownTime } from './shown-time.ts'
import { splitAtNames } from './unbroken.ts'

const unbroken = (text: string): string =>
  splitAtNames(text)
    .map((part, index) => (index % 2 === 0 ? escapeHtml(part) : `<span class="nb">${part}</span>`))
    .join('')

/** Escaped text in which names stay on one line, and words between backticks are code. */
export function sentence(text: string): string {
  return codeSpans(text)
    .map(unbroken)
    .map((html, index) => (index % 2 === 0 ? html : `<code>${html}</code>`))
    .join('')
}

/** Returns a link that moves the report's time cursor to this time. */
export function momentLink(us: number): string {
  return `<a class="at" href="#t=${us}">${shownTime(us)}</a>`
}

/** Copies the element with this id, or else the one before it. Shown only when the script of the page runs. */
export function copyButton(id: string, label: string): string {
  return `<button type="button" class="copy js" data-copy="${id}">${label}</button>`
}

/** A command on one line, however long its token is, with a button that copies all of it. */
export const commandHtml = (command: string): string =>
  `<div class="command"><pre tabindex="0">${escapeHtml(command)}</pre>${copyButton('', 'Copy command')}</div>`

export const THEME_BUTTON =
  '<button type="button" id="theme" class="js" title="Light or dark" aria-label="Light or dark">◐</button>'

/** Links to a report. The link has the name of the report's folder, so that the report can lead back to it. */
export function reportLink(href: string, html: string): string {
  const folder = href.split('/').at(-2)
  return `<a href="${escapeHtml(href)}"${folder === undefined ? '' : ` id="${escapeHtml(folder)}"`}>${html}</a>`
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
