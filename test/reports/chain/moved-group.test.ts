/** "Why" of a coordinator's decision includes the faults that made that broker the coordinator. */
import { afterAll, expect, it } from 'vitest'
import { emptyFolder, removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { corpusFile } from '../trace/traced-plan.ts'

afterAll(removeFolders)

it('follows the fencing by a new coordinator to the crash of the previous one', LONG, async () => {
  const cwd = emptyFolder()
  await trial(cwd, 'replay', corpusFile('known-unrecorded-join'), '--out', 'runs')
  const { stdout } = await trial(cwd, 'why', 'runs/seed-p6wjktxuy')
  expect(stdout).toMatch(/broker-3 fences client-2[^]*Fault: broker-2 crashes/)
})
