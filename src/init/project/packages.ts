/** Lists the npm packages of a project for `trial init`. A monorepo has several. */
import { posix } from 'node:path'
import { type Project, readJson } from './project.ts'

export interface Package {
  /** The folder is empty for the project's top folder. */
  readonly folder: string
  readonly name: string | undefined
}

export function packagesOf(project: Project): readonly Package[] {
  const folders = project.files
    .filter(file => posix.basename(file) === 'package.json')
    .map(file => file.slice(0, -'/package.json'.length))
  return (folders.includes('') ? folders : ['', ...folders])
    .map(folder => {
      const name = readJson(project, posix.join(folder, 'package.json'))?.['name']
      return { folder, name: typeof name === 'string' && name !== '' ? name : undefined }
    })
    .sort((a, b) => depthOf(a.folder) - depthOf(b.folder))
}

const depthOf = (folder: string): number => (folder === '' ? 0 : folder.split('/').length)

/** Returns the nearest folder above the file `from` that contains a file called `name`. */
export function nearestFolder(files: ReadonlySet<string>, from: string, name: string): string | undefined {
  for (let folder = posix.dirname(from); ; folder = posix.dirname(folder)) {
    if (files.has(posix.join(folder, name))) return folder === '.' ? '' : folder
    if (folder === '.' || folder === '/') return undefined
  }
}
