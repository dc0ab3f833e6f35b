/**
 * Matches a command that the user has given to `trial init` with a program in the project. The user's command starts
 * the process, and the source files of the matching program tell what the process needs.
 */
import { posix } from 'node:path'
import { isBelow } from '../project/project.ts'
import { nameOf } from '../project/survey.ts'
import { findCommands } from './find-commands.ts'
import { type Checkout, folderOf, type FoundCommand, wayFrom } from './found-command.ts'

const pathsOf = (words: readonly string[], folder: string): readonly string[] =>
  words.map(word => posix.join(folder, word))

function likenessOf(command: readonly string[], program: FoundCommand, folder: string): number {
  const paths = pathsOf(command, folder)
  const isShared = (word: string): boolean => paths.includes(posix.join(program.folder, word)) || command.includes(word)
  return (paths.includes(program.main) ? command.length : 0) + program.command.filter(isShared).length
}

/** Returns whether the command names the program's main file, package or module, or a file that starts it. */
function isNamedIn(command: readonly string[], program: FoundCommand, folder: string): boolean {
  const { main, language } = program
  // The interpreter is skipped, because unrelated programs share it.
  const files = program.command.slice(language === 'go' ? 0 : 1).filter(word => /[./]/.test(word))
  const own = [main, ...(language === 'go' ? [folderOf(main) || '.'] : []), ...pathsOf(files, program.folder)]
  if (pathsOf(command, folder).some(path => own.includes(path))) return true
  if (language !== 'python' || !isBelow(folder, main)) return false
  // A Python module may be named as in `-m shop.worker`, `--app=app` or `shop.api:app`.
  const module = `.${main.replace(/(?:\/__(?:main|init)__)?\.py$/, '').replaceAll('/', '.')}`
  return command.some(word => module.endsWith(`.${word.split('=').at(-1)!.split(':')[0]}`))
}

/**
 * @param folder the working directory of the command
 * @returns undefined if the command names none of the programs, or fits several equally well
 */
export function programStartedBy(
  command: readonly string[],
  programs: readonly FoundCommand[],
  folder: string,
): FoundCommand | undefined {
  const likeness = (one: FoundCommand): number => likenessOf(command, one, folder)
  const [best, next] = programs.filter(one => isNamedIn(command, one, folder)).sort((a, b) => likeness(b) - likeness(a))
  return next !== undefined && likeness(next) === likeness(best!) ? undefined : best
}

/**
 * @param programs the programs of the project, the most likely first
 * @param folder the folder in which the command was typed
 */
export function typedCommand(
  command: readonly string[],
  programs: readonly FoundCommand[],
  { project, root }: Checkout,
  folder: string,
): FoundCommand {
  const likeness = (one: FoundCommand): number => likenessOf(command, one, folder)
  // The user's command implies a Kafka client, so a program counts even if its client is not recognised.
  const unknown = (): FoundCommand | undefined => {
    const named = programStartedBy(command, findCommands({ project, root }, folder, false), folder)
    return named && { ...named, isConsumer: true }
  }
  const found =
    programStartedBy(command, programs, folder) ??
    programs.toSorted((a, b) => likeness(b) - likeness(a))[0] ??
    unknown()
  const typed = { command, typedIn: folder, isBuilt: true }
  if (found !== undefined) {
    const [first = ''] = found.command
    const interpreter = first.includes('/') ? wayFrom(folder, posix.join(found.folder, first)) : first
    // The detected variables may hold paths that are only valid in the program's folder.
    return { ...found, ...typed, interpreter, env: found.folder === folder ? (found.env ?? {}) : {} }
  }
  // No source was found, as for an unsupported language. The program gets the usual variables, and a run shows its
  // topics.
  return {
    ...typed,
    name: nameOf(posix.basename(folder || root), ''),
    language: 'node',
    folder,
    main: command.join(' '),
    files: [],
    manifest: '',
    build: { tool: 'npm', command: 'npm install', folder },
    isConsumer: true,
    project,
  }
}
