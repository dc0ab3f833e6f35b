/** Finds the files of the project `long`, so that neither it nor `npm test` has to load every test file. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'

declare module 'vitest' {
  interface ProvidedContext {
    /** The runner divides only these files. A file that the search misses runs all its tests in `npm test`. */
    longFiles: string[]
  }
}

/** Test files, relative to the root of the repository. */
interface LongFiles {
  /** The files with Vitest's comment that tags all their tests as long. */
  readonly taggedFiles: string[]
  /** These, and the files that import `test/long.ts`, directly or through helpers. */
  readonly longFiles: string[]
}

export function findLongFiles(root: string): LongFiles {
  const sources = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .filter(path => path.endsWith('.ts'))
    .map(path => `test/${path.replaceAll('\\', '/')}`)
    .map(file => ({ file, text: readFileSync(join(root, file), 'utf8') }))
  const imports = sources.flatMap(({ file, text }) =>
    [...text.matchAll(/ from '(\.[^']+)'/g)].map(([, path = '']) => ({ file, imported: posix.join(file, '..', path) })),
  )
  const taggedFiles = sources.filter(({ text }) => /^\/\/ @module-tag long$/m.test(text)).map(({ file }) => file)
  const found = new Set(['test/long.ts', ...taggedFiles])
  for (const known of found) for (const { file, imported } of imports) if (imported === known) found.add(file)
  return { taggedFiles, longFiles: [...found].filter(file => file.endsWith('.test.ts')) }
}
