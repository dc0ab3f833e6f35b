/** Reads Java's login configuration (JAAS), from a file or from the value of `sasl.jaas.config`. */

const COMMENT = /\/\/.*|\/\*[^]*?(?:\*\/|$)/
const OPTION = /(?<key>[\w.-]+)\s*=\s*(?:(?<quote>["'])(?<quoted>(?:\\.|[^\\])*?)\k<quote>|(?<bare>[^\s;]+))/
const TOKEN = new RegExp(`${COMMENT.source}|${OPTION.source}|(?<word>[\\w.-]+)|[{}]`, 'g')

/** @param section the name of a section in a file. `sasl.jaas.config` has no sections. */
export function jaasOptions(text: string, section?: string): ReadonlyMap<string, string> {
  const options = new Map<string, string>()
  let current: string | undefined
  let lastWord: string | undefined
  for (const { 0: token, groups } of text.matchAll(TOKEN)) {
    const { key, quoted, bare, word } = groups!
    lastWord = word ?? lastWord
    if (token === '{') current = lastWord
    else if (token === '}') current = undefined
    else if (key !== undefined && current === section) options.set(key, quoted?.replace(/\\(.)/g, '$1') ?? bare!)
  }
  return options
}
