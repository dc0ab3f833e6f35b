/** Gives `trial init` read access to the files of the user's project, on disk or in memory. */
import { join, posix } from 'node:path'
import { parseJsonFile } from '../../base/files/file-text.ts'
import { listFiles, readText } from '../../service/hosting/project-files.ts'

export interface Project {
  /** The folder is undefined for a project in memory. */
  readonly folder?: string
  /** The sorted paths of the files, relative to the project and separated by `/`. */
  readonly files: readonly string[]
  /** Returns the text of a file, or undefined if the file does not exist or is too large. */
  text(path: string): string | undefined
}

/** A line of a file, for people to look up. */
export interface Place {
  readonly file: string
  readonly line: number
}

export const placeText = ({ file, line }: Place): string => `${file}:${line}`

/** @param first a subfolder whose files are listed before all others */
export function openProject(folder: string, first = ''): Project {
  const texts = new Map<string, string | undefined>()
  return {
    folder,
    files: listFiles(folder, first),
    text(path) {
      if (!texts.has(path)) texts.set(path, readText(join(folder, path)))
      return texts.get(path)
    },
  }
}

/** Makes a project in memory from paths and their texts. */
export function projectOf(texts: Readonly<Record<string, string>>): Project {
  return {
    files: Object.keys(texts).sort(),
    text: path => (Object.hasOwn(texts, path) ? texts[path] : undefined),
  }
}

export const isBelow = (folder: string, path: string): boolean => folder === '' || `${path}/`.startsWith(`${folder}/`)

/** Returns the part of a project below a folder, with paths relative to that folder. */
export function projectBelow(project: Project, folder: string): Project {
  if (folder === '') return project
  const start = `${folder}/`
  return {
    files: project.files.filter(file => file.startsWith(start)).map(file => file.slice(start.length)),
    text: path => project.text(start + path),
  }
}

export function readJson(project: Project, path: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(project.text(path) ?? '')
    return typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : undefined
  } catch {
    return undefined
  }
}

/** @throws TrialError('input') if the folder's package.json is not JSON, which npm and Node.js refuse too */
export function checkManifest(project: Project, folder: string): void {
  const path = posix.join(folder, 'package.json')
  const text = project.text(path)
  if (text !== undefined) parseJsonFile(text, path)
}
