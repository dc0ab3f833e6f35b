/**
 * Makes text from users safe to print. Titles, keys and errors may contain any characters, and terminals and CI
 * services treat some of them as commands. This file finds those characters; each output format has its own escapes.
 */

/**
 * Control characters except tab and line feed, characters that change the direction of text, and halves of a surrogate
 * pair, which cannot be written as UTF-8.
 */
const INVISIBLE =
  // oxlint-disable-next-line no-control-regex
  /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]|\p{Surrogate}/gu

/**
 * One character of each command to a CI service. GitHub acts on lines that begin with `::error::`, after any space, and
 * on `##[error]` anywhere; Azure Pipelines and TeamCity on `##vso[` and `##teamcity[`.
 */
const COMMAND = /(?<=^[^\S\n]*):(?=:[\w-]+(?: [^\n]*)?::)|(?<=#)#(?=(?:vso|teamcity)?\[)/gim

/** `\u001b` for the character that begins terminal commands: readable, and valid in JSON and in most languages. */
export const codeOf = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`

export function showInvisible(text: string): string {
  return text.replaceAll('\r\n', '\n').replace(INVISIBLE, codeOf)
}

/**
 * Replaces one character of each command to a CI service by its escape, so that the service prints the line instead of
 * executing it.
 */
export function breakCommands(text: string, escape: (character: string) => string): string {
  return text.replace(COMMAND, escape)
}

/** Text for terminals and logs. */
export function plainText(text: string): string {
  return breakCommands(showInvisible(text), codeOf)
}
