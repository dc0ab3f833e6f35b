/**
 * Extracts embedded code, such as SQL and JSON, from Markdown files, shell scripts and `.http` files. `trial init`
 * looks there for table definitions and example records.
 */
import { posix } from 'node:path'
import type { Project } from '../project/project.ts'
import { plainText } from './code/program-code.ts'
import { requestBodiesIn } from './http-file.ts'
import { codeBlocksIn } from './markdown.ts'
import { shellCommandsIn } from './shell.ts'

/** The names of Shell and ShellSession in GitHub's Linguist, which highlights code blocks. */
const SHELLS = ['sh', 'bash', 'zsh', 'shell', 'shell-script', 'console', 'shellsession']

const piecesOfScript = (script: string): readonly string[] =>
  shellCommandsIn(script).flatMap(({ words, inputs }) => [...words, ...inputs])

/** Reads each block both directly and as a shell script, until one way finds something, as labels are often wrong. */
function inMarkdown<T>(text: string, read: (piece: string) => readonly T[]): readonly T[] {
  return codeBlocksIn(text).flatMap(({ language, code }) => {
    const readings = [() => read(code), () => piecesOfScript(code).flatMap(read)]
    const [first, second] = SHELLS.includes(language) ? readings.toReversed() : readings
    const found = first!()
    return found.length > 0 ? found : second!()
  })
}

/** @returns what `read` finds in the embedded pieces of the file, or nothing for a file in another format */
export function inEmbeddedCode<T>(project: Project, file: string, read: (piece: string) => readonly T[]): readonly T[] {
  const text = plainText(project, file)
  switch (posix.extname(file)) {
    case '.md':
      return inMarkdown(text, read)
    case '.sh':
      return piecesOfScript(text).flatMap(read)
    case '.http':
      return requestBodiesIn(text).flatMap(read)
    default:
      return []
  }
}
