/** Converts the paths that the module loader exchanges with a service, which never sees those of the host. */
import { posix } from 'node:path'
import { pathToFileURL } from 'node:url'
import { pathOfUrl } from '../builtins/paths.ts'
import type { Mounts } from '../mounts.ts'
import type { Kind } from './module-packages.ts'

export type ModuleMounts = Pick<Mounts, 'seen' | 'onHost' | 'withSeenPaths'>

/** Converts an absolute path or the URL of a file. Other specifiers mean the same on the host. */
export function specifierOnHost({ onHost }: ModuleMounts, id: string, kind: Kind): string {
  const isUrl = id.startsWith('file:') || (kind === 'import' && id.startsWith('/'))
  if (!isUrl) return id.startsWith('/') ? (onHost(posix.normalize(id)) ?? id) : id
  const file = onHost(pathOfUrl(new URL(id, 'file:///')))
  return file === undefined ? id : pathToFileURL(file).href
}

/** Calls the resolver or the compiler, and converts the paths in its error, which the service may catch. */
export function withSeenPaths<T>(mounts: ModuleMounts, call: () => T): T {
  try {
    return call()
  } catch (error) {
    const fields = Object(error) as Record<string, unknown>
    const convert = (value: unknown): unknown => (typeof value === 'string' ? mounts.withSeenPaths(value) : value)
    for (const name of ['stack', 'message', 'path', 'url', 'requireStack', 'requestPath']) {
      const value = fields[name]
      if (value !== undefined) fields[name] = Array.isArray(value) ? value.map(convert) : convert(value)
    }
    throw error
  }
}
