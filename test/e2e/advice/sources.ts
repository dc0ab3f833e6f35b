/** Writes the mistake of a case into its program, and the code of the printed advice into a second copy. */
import { readFileSync } from 'node:fs'
import { CLIENTS, type ClientName } from '../../../checkers/catalogue/client-settings.ts'
import { type Case, LIBRARIES } from './cases.ts'

/** @throws if an edit does not apply, or if the advice has code that no edit uses */
export function sourcesOf(client: ClientName, { goal, edits }: Case): { wrong: string; fixed: string } {
  const code = [...(CLIENTS[client].advice[goal] ?? '').matchAll(/`([^`]+)`/g)].map(match => match[1]!)
  const unused = new Set(code)
  const codeAt = (_: string, number: string): string => {
    const piece = code[Number(number) - 1]
    if (piece === undefined) throw new Error(`the advice has no piece of code ${number}`)
    unused.delete(piece)
    return piece
  }
  const edited = (source: string, text: string, replacement: string): string => {
    if (source.split(text).length !== 2) throw new Error(`the program must contain '${text}' exactly once`)
    return source.replace(text, replacement.replaceAll(/\$(\d)/g, codeAt))
  }
  const program = readFileSync(new URL(`programs/${LIBRARIES[client].program}`, import.meta.url), 'utf8')
  const wrong = edits.reduce((source, [text, replacement]) => edited(source, text, replacement), program)
  const fixed = edits.reduce((source, [text, , replacement]) => edited(source, text, replacement), program)
  if (unused.size > 0) throw new Error(`the case does not use ${[...unused].join(', ')}`)
  return { wrong, fixed }
}
