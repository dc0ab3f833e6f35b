/** The text of source code, for questions that a word answers, such as which driver a program names. */
import { plainText, sourceOf } from '../parsers/code/program-code.ts'
import type { Project } from '../project.ts'

/** The text of a file without what its parser has found to be comments. */
export function codeOf(project: Project, file: string): string {
  const text = plainText(project, file)
  const comments = sourceOf(project, file).comments.toSorted(([a], [b]) => a - b)
  return [...comments, [text.length]].map(([from], at) => text.slice(comments[at - 1]?.[1] ?? 0, from)).join('')
}

export const codeIn = (project: Project, files: readonly string[]): string =>
  files.map(file => codeOf(project, file)).join('\n')

/** `orderId`, `order_id` and `ORDER-ID` give `order` and `id`. */
export const wordsIn = (name: string): readonly string[] =>
  (name.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+/g) ?? []).map(word => word.toLowerCase())

export const isSameName = (a: string, b: string): boolean => wordsIn(a).join('') === wordsIn(b).join('')
