/** Finds the pieces of other languages, such as SQL and JSON, in Markdown, shell scripts and `.http` files. */
import { posix } from 'node:path'
import type { Project } from '../project.ts'
import { plainText } from './code/program-code.ts'
import { requestBodiesIn } from './http-file.ts'
import { codeBlocksIn } from './markdown.ts'
import { shellCommandsIn } from './shell.ts'

/** The names of Shell and ShellSession in GitHub's Linguist, which highlights code blocks. */
const SHELLS = ['sh', 'bash', 'zsh', 'shell', 'shell-script', 'console', 'shellsession']

const piecesOfScript = (script: string): readonly string[] =>
  shellCommandsIn(script).flatMap(({ words, inputs }) => [...words, ...inputs])

/** Authors omit the language of a block or name a wrong one, so the first reading that finds something counts. */
function inMarkdown<T>(text: string, read: (piece: string) => readonly T[]): readonly T[] {
  return codeBlocksIn(text).flatMap(({ language, code }) => {
    const readings = [() => read(code), () => piecesOfScript(code).flatMap(read)]
    const [first, second] = SHELLS.includes(language) ? readings.toReversed() : readings
    const found = first!()
    return found.length > 0 ? found : second!()
  })
}

/** @returns what `read` finds in the pieces of the file. Nothing for a file in another format */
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
