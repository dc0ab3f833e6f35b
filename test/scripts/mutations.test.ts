/**
 * The scripts that break one rule at a time take too long for each change. A change of the code would therefore
 * outdate their entries unnoticed.
 */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

interface Mutation {
  readonly file: string
  readonly find: string
}

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

it.each(['checker-mutations.json', 'wrong-rules.json'])('each entry of %s fits one place in the code', name => {
  const mutations = JSON.parse(read(`scripts/${name}`)) as readonly Mutation[]
  expect(mutations).not.toEqual([])
  expect(mutations.filter(({ file, find }) => read(file).split(find).length !== 2)).toEqual([])
})
