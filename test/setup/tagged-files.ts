/** Finds the files with guards and with slow tests, so that no project has to load every test file. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'

declare module 'vitest' {
  interface ProvidedContext {
    /** The runner divides only these files. A file that the search misses runs all its tests in `npm test`. */
    dividedFiles: string[]
  }
}

/** Test files, relative to the root of the repository. */
interface TaggedFiles {
  readonly guardFiles: string[]
  readonly longFiles: string[]
  /** The files with Vitest's comment that tags all their tests. */
  readonly withoutShortTests: string[]
}

const TAGS = 'test/long.ts'

export function findTaggedFiles(root: string): TaggedFiles {
  const sources = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .filter(path => path.endsWith('.ts'))
    .map(path => `test/${path.replaceAll('\\', '/')}`)
    .sort()
    .map(file => ({ file, text: readFileSync(join(root, file), 'utf8') }))
  const imports = sources.flatMap(({ file, text }) =>
    [...text.matchAll(/(\{[^{}]*\})? from '(\.[^']+)'/g)].map(([, names = '', path = '']) => ({
      file,
      names,
      imported: posix.join(file, '..', path),
    })),
  )
  const withComment = (tag: string): string[] =>
    sources.filter(({ text }) => new RegExp(`^// @module-tag ${tag}$`, 'm').test(text)).map(({ file }) => file)

  /** The files with the comment, and those that import one of the names, directly or through helpers. */
  function filesWith(tag: string, exported: RegExp): string[] {
    const direct = imports.filter(({ names, imported }) => imported === TAGS && exported.test(names))
    const found = new Set([...withComment(tag), ...direct.map(({ file }) => file)])
    for (const known of found) for (const { file, imported } of imports) if (imported === known) found.add(file)
    return [...found].filter(file => file.endsWith('.test.ts')).sort()
  }

  return {
    guardFiles: filesWith('guard', /\bGUARD\b/),
    longFiles: filesWith('long', /\b(?:LONG|itScaled)\b/),
    withoutShortTests: [...withComment('guard'), ...withComment('long')],
  }
}
