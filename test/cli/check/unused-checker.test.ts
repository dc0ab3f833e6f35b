/** A checker that is asked for by name, and checks none of the workloads, must not pass for one that has run. */
import { afterAll, expect, it } from 'vitest'
import { emptyFolder, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

it('is warned of, unless a workload has it', async () => {
  const warns = async (workload: string): Promise<boolean> => {
    const { stderr } = await trial(emptyFolder(), 'run', workload, '--seeds', '0', '--checkers', 'bank')
    return /^warning: .*\bbank\b/m.test(stderr)
  }
  expect([await warns('idempotent'), await warns('bank')]).toEqual([true, false])
})
