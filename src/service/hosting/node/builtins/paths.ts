/**
 * Replaces `node:path` and the paths of `node:url` for a simulated service. They follow the rules of Linux on every
 * host, and resolve against the service's working directory.
 */
import { type PlatformPath, posix, win32 } from 'node:path'
import * as realUrl from 'node:url'

const LINUX = { windows: false }

export const pathOfUrl = (url: string | URL): string => realUrl.fileURLToPath(url, LINUX)
export const urlOfPath = (path: string): URL => realUrl.pathToFileURL(path, LINUX)

export function pathsOf(cwd: () => string): Readonly<Record<'posix' | 'win32', PlatformPath>> {
  const own = { posix: resolvingIn(posix, cwd), win32: resolvingIn(win32, cwd) }
  for (const path of Object.values(own)) Object.assign(path, own)
  return own
}

/** Invalid arguments are passed on unchanged, so that Node's error names the right one. */
function resolvingIn(path: PlatformPath, cwd: () => string): PlatformPath {
  const resolved = (given: string): string => (typeof given === 'string' ? path.resolve(cwd(), given) : given)
  return {
    ...path,
    resolve: (...given) => path.resolve(...(given.every(one => typeof one === 'string') ? [cwd()] : []), ...given),
    relative: (from, to) => path.relative(resolved(from), resolved(to)),
  }
}

export function urlsOf(cwd: () => string): object {
  const own: Record<string, unknown> = { ...realUrl }
  for (const name of ['fileURLToPath', 'fileURLToPathBuffer']) {
    const convert = own[name] as Function | undefined
    if (convert !== undefined) own[name] = (url: unknown, options?: object) => convert(url, { ...LINUX, ...options })
  }
  own['pathToFileURL'] = (path: string, options?: object) => {
    const isRelative = typeof path === 'string' && !path.startsWith('/') && !Object(options).windows
    return realUrl.pathToFileURL(isRelative ? posix.join(cwd(), path) : path, { ...LINUX, ...options })
  }
  delete own['default']
  return own
}
