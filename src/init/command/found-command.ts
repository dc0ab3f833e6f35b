/** A program that runs as a real process, as far as the files of its project tell. */
import { existsSync, readdirSync } from 'node:fs'
import { join, posix } from 'node:path'
import { isBelow, type Project } from '../project.ts'

export type Language = 'jvm' | 'python' | 'go' | 'node'

/** A project with its place on disk: what is built lies in folders that `Project` leaves out. */
export interface Checkout {
  readonly project: Project
  readonly root: string
}

export interface BuildCommand {
  readonly tool: 'maven' | 'gradle' | 'pip' | 'uv' | 'poetry' | 'pipenv' | 'go' | 'npm'
  /** A line for a shell. */
  readonly command: string
  readonly folder: string
}

export interface FoundCommand {
  /** In the form that workloads have. */
  readonly name: string
  readonly language: Language
  /** Where it starts, relative to the project. */
  readonly folder: string
  /** The file with its `main`. */
  readonly main: string
  /** Its source, without tests. */
  readonly files: readonly string[]
  /** Its dependencies, as its build files name them. */
  readonly manifest: string
  /** Paths in it begin at `folder`. */
  readonly command: readonly string[]
  /** The user has typed the command in this folder, at which its paths begin instead. */
  readonly typedIn?: string
  /** Of a typed command: the program that starts the command which was found, as a path from `typedIn`. */
  readonly interpreter?: string
  /** Variables that the command needs. */
  readonly env?: Readonly<Record<string, string>>
  /** How it is built or installed. */
  readonly build: BuildCommand
  readonly isBuilt: boolean
  readonly isConsumer: boolean
  readonly project: Project
}

const TESTS = /(?:^|\/)(?:tests?|e2e|testdata|mocks?|src\/\w*[tT]est\w*)\/|_test\.\w+$|(?:^|\/)(?:test_|conftest)[^/]*$/

export const folderOf = (file: string): string => posix.dirname(file).replace(/^\.$/, '')

export const wayFrom = (folder: string, path: string): string => posix.relative(`/${folder}`, `/${path}`) || '.'

/** The folder and those above it, the nearest first. */
export const upFrom = (folder: string): readonly string[] =>
  folder === '' ? [''] : [folder, ...upFrom(folderOf(folder))]

export const filesIn = (project: Project, folder: string, pattern: RegExp): readonly string[] =>
  project.files.filter(file => isBelow(folder, file) && pattern.test(file) && !TESTS.test(wayFrom(folder, file)))

/** Paths of what a folder holds, relative to the project. */
export function listed({ root }: Checkout, folder: string): readonly string[] {
  try {
    return readdirSync(join(root, folder)).map(name => posix.join(folder, name))
  } catch {
    return []
  }
}

export const exists = ({ root }: Checkout, ...path: readonly string[]): boolean => existsSync(join(root, ...path))
