/** Tests that the build writes each file that `package.json` exports. */
import { existsSync } from 'node:fs'
import { expect, it } from 'vitest'
import manifest from '../package.json' with { type: 'json' }

const pathsIn = (value: unknown): string[] =>
  typeof value === 'string' ? [value] : Object.values(value as object).flatMap(pathsIn)

it('each module and each file of types that the package exports exists', () => {
  const paths = pathsIn([manifest.exports, manifest.typesVersions])
  expect(paths.filter(path => !existsSync(new URL(`../${path}`, import.meta.url)))).toEqual([])
})
