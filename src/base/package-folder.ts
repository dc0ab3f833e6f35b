/** Locates the package root. Compiled code is bundled, so the place of a source file says nothing about it. */
import { fileURLToPath } from 'node:url'

const HERE = import.meta.url
/** False for our own tests, which run the sources. */
export const IS_COMPILED = !HERE.endsWith('.ts')

/** Folder of the package. */
export const PACKAGE = fileURLToPath(
  IS_COMPILED ? HERE.slice(0, HERE.lastIndexOf('/dist/') + 1) : new URL('../../', HERE),
)

/** URL of a file of the program by its path below the package, such as `src/cli/main.js`; compiled, it is in `dist`. */
export function programFile(path: string): URL {
  return new URL(IS_COMPILED ? `${HERE.slice(0, HERE.lastIndexOf('/dist/'))}/dist/${path}` : `../../${path}`, HERE)
}
