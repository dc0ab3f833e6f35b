/** Escapes text for Markdown: no HTML, links, pictures, mentions or formatting come out of it. */
import { breakCommands, showInvisible } from '../../src/base/text/plain-text.ts'

const entityOf = (character: string): string => `&#${character.charCodeAt(0)};`

/** Escapes text as a single line, which is also safe in a table cell. */
export function markdownText(text: string): string {
  const escaped = showInvisible(text)
    .replace(/\s+/g, ' ')
    .replace(/[&<>]/g, character => ({ '&': '&amp;', '<': '&lt;', '>': '&gt;' })[character]!)
    .replace(/[\\`*_[\]|~$]/g, '\\$&')
    // At the beginning of a paragraph or an item these would begin a heading or a list.
    .replace(/^[#+=-]|(?<=^\d+)[.)]/, '\\$&')
    // Renderers make links of bare addresses. An empty comment separates their parts and is not shown.
    .replace(/:\/\/|(?<=www)\.|@/gi, '<!-- -->$&')
  return breakCommands(escaped, entityOf)
}

/** Text in code font; `inTable` also escapes the character that ends a cell. */
export function markdownCode(text: string, inTable = false): string {
  const line = showInvisible(text).replace(/\s+/g, ' ')
  const longest = Math.max(0, ...[...line.matchAll(/`+/g)].map(([run]) => run.length))
  const fence = '`'.repeat(longest + 1)
  const space = /^`|`$/.test(line) ? ' ' : ''
  return `${fence}${space}${inTable ? line.replaceAll('|', '\\|') : line}${space}${fence}`
}
