/**
 * Collects the commands with which Dockerfiles, Procfiles and compose files start the programs of a project. `trial
 * init` uses them as evidence of which file is a service's entry point.
 */
import { posix } from 'node:path'
import { shellWord } from '../../base/text/shell-word.ts'
import { withPlainLines } from '../../formats/read-text.ts'
import type { Place, Project } from '../project/project.ts'
import { composeServicesOf, isComposeFile } from './compose.ts'
import { execWordsOf, instructionsIn, isDockerfile } from './dockerfile.ts'
import { unlessRefused } from './refused.ts'

export interface StartLine extends Place {
  /** A shell command line. */
  readonly command: string
  /** Whether the command is a step of the build, such as `go build ./cmd/worker`. */
  readonly isBuild?: boolean
}

const lineOf = (words: readonly string[]): string =>
  words.at(-2) === '-c' ? words.at(-1)! : words.map(word => shellWord(word)).join(' ')

export const startLinesOf = (project: Project): readonly StartLine[] =>
  project.files.flatMap((file): readonly StartLine[] => {
    if (isComposeFile(file))
      return (unlessRefused(() => composeServicesOf(project, [file])) ?? []).flatMap(({ command, words }) =>
        command?.place.file === file
          ? {
              file,
              line: command.place.line ?? 1,
              command: lineOf([...(words.entrypoint ?? []), ...(words.command ?? [])]),
            }
          : [],
      )
    if (isDockerfile(file))
      return instructionsIn(project.text(file) ?? '').flatMap(instruction => {
        const { keyword, rest, line } = instruction
        if (!['CMD', 'ENTRYPOINT', 'RUN'].includes(keyword)) return []
        const words = execWordsOf(instruction)
        return { file, line, command: words === undefined ? rest : lineOf(words), isBuild: keyword === 'RUN' }
      })
    const lines = posix.basename(file) === 'Procfile' ? withPlainLines(project.text(file) ?? '').split('\n') : []
    return lines.flatMap((text, at) => {
      const [name = '', ...command] = text.split(':')
      return command.length === 0 || name.includes('#') ? [] : { file, line: at + 1, command: command.join(':').trim() }
    })
  })
