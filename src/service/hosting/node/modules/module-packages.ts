/** Reads and caches `package.json` files for the module loader, and finds the package that a file belongs to. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { decodeLeniently } from '../../../../base/files/file-text.ts'
import { withSlashes } from '../../../../base/files/native-path.ts'

export interface Package {
  readonly folder: string
  readonly type?: string
  readonly [field: string]: unknown
}

/** Selects between the `import` and `require` conditions in the `exports` of a package. */
export type Kind = 'import' | 'require'

export class Packages {
  private readonly read = new Map<string, Package | undefined>()

  /** Returns the package.json in exactly this folder. */
  at(folder: string): Package | undefined {
    if (!this.read.has(folder)) this.read.set(folder, readPackage(folder))
    return this.read.get(folder)
  }

  /** Returns the nearest package.json above the file. */
  of(file: string): Package | undefined {
    for (let folder = dirname(file); ; folder = dirname(folder)) {
      if (folder.endsWith('node_modules')) return undefined
      const found = this.at(folder)
      if (found !== undefined || folder === dirname(folder)) return found
    }
  }
}

/** Returns the installed package that a file belongs to, or undefined for the user's own files. */
export function installedAt(file: string): { readonly name: string; readonly folder: string } | undefined {
  const [folder, name] = /^.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/s.exec(withSlashes(file)) ?? []
  return folder === undefined ? undefined : { name: name!, folder }
}

function readPackage(folder: string): Package | undefined {
  const path = join(folder, 'package.json')
  let text: string
  try {
    text = decodeLeniently(readFileSync(path))
  } catch {
    return undefined
  }
  try {
    return { ...(JSON.parse(text) as Package), folder }
  } catch (error) {
    throw codedError('ERR_INVALID_PACKAGE_CONFIG', `Invalid package config ${path}. ${(error as Error).message}`)
  }
}

export const codedError = (code: string, message: string): Error => {
  const error = Object.assign(new Error(message), { code })
  // Node's errors show their code in the stack.
  error.stack = String(error.stack).replace(/^Error:/, `Error [${code}]:`)
  return error
}
