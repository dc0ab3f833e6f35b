/** How the output of a process is split into lines, cut and masked. */
import { PassThrough } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import { afterEach, expect, it } from 'vitest'
import { addSecret, forgetSecrets } from '../../../src/base/secrets/secrets.ts'
import { MAX_LINE_LENGTH, MAX_READ_LENGTH, readLines } from '../../../src/backend/processes/output-lines.ts'

/** Null ends the output. */
async function linesOf(...chunks: (string | Buffer | null)[]): Promise<string[]> {
  const output = new PassThrough()
  const lines = [] as string[]
  readLines(output, line => lines.push(line))
  for (const chunk of chunks) {
    output.push(chunk)
    await turn()
  }
  return lines
}

afterEach(forgetSecrets)

it('joins line ends and characters that are split between chunks', async () => {
  const euro = Buffer.from('€')
  const lines = await linesOf('a\r', '\nb\rc\n\n', euro.subarray(0, 1), euro.subarray(1), null)
  expect(lines).toEqual(['a', 'b', 'c', '', '€'])
})

it('reports a long line once, before it ends', async () => {
  const dots = '.'.repeat(MAX_READ_LENGTH)
  const shown = '.'.repeat(MAX_LINE_LENGTH)
  expect(await linesOf(dots, dots)).toEqual([shown])
  expect(await linesOf(dots, dots, dots, '\nnext\n', null)).toEqual([shown, 'next'])
})

it('masks a secret across either cut', async () => {
  const secret = 'Zq7Xw9Kp2Lm4Vb8N'
  addSecret({ name: 'KEY', value: secret, source: 'environment' })
  const [line] = await linesOf(`${' '.repeat(MAX_LINE_LENGTH - 2)}Zq`, secret.slice(2), ' '.repeat(MAX_READ_LENGTH))
  expect(line?.trim()).toBe('[K')
  const colours = '\u001B[0m'.repeat(MAX_READ_LENGTH / 4 - 2)
  expect(await linesOf(`${colours} ${secret}`)).toEqual([' [KEY]…'])
})
