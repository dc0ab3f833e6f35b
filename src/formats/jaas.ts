/** Reads Java's login configuration (JAAS), from a file or from the value of `sasl.jaas.config`. */
import { sep } from 'node:path'
import { errorAt } from './places.ts'

const COMMENT = /\/\/.*|\/\*[^]*?(?:\*\/|$)/
const OPTION = /(?<key>[\w.-]+)\s*=\s*(?:(?<quote>["'])(?<quoted>(?:\\.|[^\\])*?)\k<quote>|(?<bare>[^\s;]+))/
const TOKEN = new RegExp(`${COMMENT.source}|${OPTION.source}|(?<word>[\\w.-]+)|[{}]`, 'g')
const PROPERTY_FLAG = /^-D([^=]+)=?(.*)/s
/** Java's PropertyExpander leaves `${{...}}` as it is. */
const PROPERTY = /\$\{\{.*?(?:\}\}|$)|\$\{([^}]*)\}/gs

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

/**
 * Replaces `${name}` with the system property of a `-D` flag. Java does so in a file, but not in `sasl.jaas.config`.
 * @throws TrialError without the name of the property, which may be a part of a literal password
 */
export function expandProperties(
  options: ReadonlyMap<string, string>,
  javaFlags: readonly string[],
  file: string,
): ReadonlyMap<string, string> {
  const properties = new Map<string, string>([['/', sep]])
  for (const match of javaFlags.map(flag => PROPERTY_FLAG.exec(flag))) if (match) properties.set(match[1]!, match[2]!)
  const expand = (option: string, value: string): string =>
    value.replace(PROPERTY, (written, name?: string) => {
      const expanded = name === undefined ? written : properties.get(name)
      if (expanded !== undefined) return expanded
      const hint = 'add -DNAME=VALUE to KAFKA_OPTS, or write the value into the file'
      throw errorAt({ file }, `the option ${option} has a \${NAME} that KAFKA_OPTS does not define`, hint)
    })
  return new Map([...options].map(([option, value]) => [option, expand(option, value)]))
}
