/** Reads the entries of a file of properties by Java's rules. */
import { propertiesParser } from './parsers.ts'
import { errorAt } from './places.ts'
import { lineAt } from './read-text.ts'

const BROKEN_LINES: readonly (readonly [pattern: RegExp, cause: string, hint: string])[] = [
  [/^(?:<{7}|>{7}) /m, 'this is the marker of a merge conflict', 'resolve the conflict'],
  [/^[ \t]*(?:\{[{%]|<%)/m, 'this is a template that has not been rendered', 'pass the rendered file'],
  [
    /^(?![ \t]*[#!]).*(?<!\\)(?:\\\\)*\\u(?![\da-fA-F]{4})/m,
    String.raw`\u is not followed by four hexadecimal digits`,
    'write a backslash twice',
  ],
]

export function propertyEntries(file: string, text: string) {
  for (const [pattern, cause, hint] of BROKEN_LINES) {
    const match = pattern.exec(text)
    if (match !== null) throw errorAt({ file, line: lineAt(text, match.index) }, cause, hint)
  }
  const { Properties } = propertiesParser()
  return new Properties(text).getProperties()
}
