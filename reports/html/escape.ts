/** Escapes text for HTML. Record values may hold any bytes, so all text of a page must pass through here. */
import { breakCommands, showInvisible } from '../../src/base/text/plain-text.ts'

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
}

/** Invisible characters are shown by their code. */
export function escapeHtml(text: string): string {
  const escaped = showInvisible(text).replace(/[&<>"']/g, character => ENTITIES[character]!)
  return breakCommands(escaped, character => `&#${character.charCodeAt(0)};`)
}

/** Makes links of http and https addresses only; other addresses stay text. */
export function link(url: string, text: string): string {
  return /^https?:\/\//.test(url) ? `<a href="${escapeHtml(url)}">${escapeHtml(text)}</a>` : escapeHtml(text)
}
