/** Finds the files of the project `long`, so that it does not have to load every test file. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'

declare module 'vitest' {
  interface ProvidedContext {
    /** The runner divides only these files. A file that the search misses runs all its tests in `npm test`. */
    longFiles: string[]
  }
}

/** @returns the test files that import `test/long.ts`, directly or through helpers, relative to `root` */
export function findLongFiles(root: string): string[] {
  const imports = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .filter(path => path.endsWith('.ts'))
    .map(path => `test/${path.replaceAll('\\', '/')}`)
    .flatMap(file =>
      [...readFileSync(join(root, file), 'utf8').matchAll(/ from '(\.[^']+)'/g)].map(([, path = '']) => ({
        file,
        imported: posix.join(file, '..', path),
      })),
    )
  const found = new Set(['test/long.ts'])
  for (const known of found) for (const { file, imported } of imports) if (imported === known) found.add(file)
  return [...found].filter(file => file.endsWith('.test.ts'))
}
