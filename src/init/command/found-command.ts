/**
 * Describes a program that `trial init` has found in a project and will run as a real process. Also has the path
 * helpers that the finders for each language share.
 */
import { existsSync, readdirSync } from 'node:fs'
import { join, posix } from 'node:path'
import { isBelow, type Project } from '../project/project.ts'

export type Language = 'jvm' | 'python' | 'go' | 'node'

/** A project with its path on disk, which is needed because `Project` leaves out the folders with build output. */
export interface Checkout {
  readonly project: Project
  readonly root: string
}

export interface BuildCommand {
  readonly tool: 'maven' | 'gradle' | 'pip' | 'uv' | 'poetry' | 'pipenv' | 'go' | 'npm'
  /** A shell command line. */
  readonly command: string
  readonly folder: string
}

export interface FoundCommand {
  /** The name is valid as the name of a workload. */
  readonly name: string
  readonly language: Language
  /** The working directory of the program, relative to the project. */
  readonly folder: string
  /** The file that contains the program's entry point. */
  readonly main: string
  /** The program's source files, without tests. */
  readonly files: readonly string[]
  /** The program's dependencies, as its build files name them. */
  readonly manifest: string
  /** The command that starts the program. Its paths are relative to `folder`. */
  readonly command: readonly string[]
  /** If the user typed the command, the folder where that happened. Paths in `command` are then relative to it. */
  readonly typedIn?: string
  /** If the user typed the command, the executable of the detected command. A path is relative to `typedIn`. */
  readonly interpreter?: string
  /** The environment variables that the command needs. */
  readonly env?: Readonly<Record<string, string>>
  /** The command that builds or installs the program. */
  readonly build: BuildCommand
  readonly isBuilt: boolean
  /** If a build has run but its jar cannot be started, the path of that jar in the project. */
  readonly jarWithoutLibraries?: string | undefined
  readonly isConsumer: boolean
  /** True if a container file or a Procfile names the program. */
  readonly isStarted?: boolean
  readonly project: Project
}

const TESTS = /(?:^|\/)(?:tests?|e2e|testdata|mocks?|src\/\w*[tT]est\w*)\/|_test\.\w+$|(?:^|\/)(?:test_|conftest)[^/]*$/

export const folderOf = (file: string): string => posix.dirname(file).replace(/^\.$/, '')

export const wayFrom = (folder: string, path: string): string => posix.relative(`/${folder}`, `/${path}`) || '.'

/** Returns the folder and all folders above it, the nearest first. */
export const upFrom = (folder: string): readonly string[] =>
  folder === '' ? [''] : [folder, ...upFrom(folderOf(folder))]

export const filesIn = (project: Project, folder: string, pattern: RegExp): readonly string[] =>
  project.files.filter(file => isBelow(folder, file) && pattern.test(file) && !TESTS.test(wayFrom(folder, file)))

/** Lists the entries of a folder on disk, as paths relative to the project. */
export function listed({ root }: Checkout, folder: string): readonly string[] {
  try {
    return readdirSync(join(root, folder)).map(name => posix.join(folder, name))
  } catch {
    return []
  }
}

export const exists = ({ root }: Checkout, ...path: readonly string[]): boolean => existsSync(join(root, ...path))
