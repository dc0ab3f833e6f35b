/** A project whose suite runs in a process of its own, because only the compiled program has worker threads. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { emptyFolder, ENTRY, type Outcome, paste } from '../../cli/run-cli.ts'

const IMPORTS = `import fc from '${import.meta.resolve('fast-check')}'
import { defineService, defineWorkload, linearizabilityChecker } from '${pathToFileURL(ENTRY).href}'
import { runTrials } from '${new URL('api/vitest/index.js', pathToFileURL(ENTRY)).href}'
const SMALL = { brokers: 1, simTime: '500ms' }
const IDS = { name: 'ids', entry: './client.mjs', operations: [4, 4], checkers: ['unique-ids'] }
const generator = fc.record({ f: fc.constant('generate'), value: fc.nat(1000) })
`

/**
 * Writes `suite.mjs`, whose own code begins in line 7, and `client.mjs`.
 * @param mistake line 4 of the client, which runs before each operation
 */
export function suiteProject(source: string, mistake = ''): string {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'suite.mjs'), IMPORTS + source)
  writeFileSync(
    join(cwd, 'client.mjs'),
    `let count = 0
    export default ({ name, incarnation }) => async () => {
      await new Promise(resolve => setTimeout(resolve, 5))
      ${mistake}
      return [name, incarnation, ++count].join('/')
    }`,
  )
  return cwd
}

export const runSuite = (cwd: string, flags = ''): Promise<Outcome> =>
  paste(cwd, `exec '${process.execPath}' ${flags} suite.mjs`)
