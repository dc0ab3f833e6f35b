/** Decodes every token that a release has left. Their replays take turns. */
import { readdirSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { expect, it } from 'vitest'
import { isExperimentToken, isLibraryToken, isToken } from '../../src/base/names/token-form.ts'
import { readLibraryToken } from '../../src/campaign/subjects/client/live/library-token.ts'
import { isReleasedToken, resolveReleasedToken } from '../../src/stored/migrations/token-t3.ts'
import { readExperimentToken } from '../../src/stored/tokens/experiment-token.ts'
import { resolveToken } from '../../src/trial/input/resolve-token.ts'
import { WORKLOADS } from '../../workloads/index.ts'
import { GUARD } from '../long.ts'

const FILES = readdirSync(new URL('.', import.meta.url), { recursive: true, encoding: 'utf8' }).filter(
  path => basename(path) === 'tokens.json',
)

const textsIn = (value: unknown): string[] =>
  typeof value === 'string' ? [value] : Object.values(value ?? {}).flatMap(textsIn)

async function contentOf(token: string): Promise<object> {
  if (isExperimentToken(token)) return readExperimentToken(token)
  if (isLibraryToken(token)) return readLibraryToken(token)
  // `resolveToken` would also run the plan of such a token, to choose its timing.
  return (await (isReleasedToken(token) ? resolveReleasedToken : resolveToken)(token, WORKLOADS)).plan
}

it.each(FILES.toSorted())('every token in %s is decoded', GUARD, async file => {
  const texts = textsIn(JSON.parse(readFileSync(new URL(file, import.meta.url), 'utf8')))
  const tokens = texts.filter(text => /^[trc]\d\S{20,}$/.test(text))
  expect(tokens).not.toEqual([])
  for (const token of tokens) {
    expect(isToken(token) || isExperimentToken(token) || isLibraryToken(token), token).toBe(true)
    expect(await contentOf(token), token).toHaveProperty(isLibraryToken(token) ? 'seed' : 'workload')
  }
})
