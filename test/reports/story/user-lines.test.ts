/** Tests that the decisive step in the story of a workload points to the faulty line of the user's code. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { LONG } from '../../long.ts'
import { tracedRun } from '../own-workloads.ts'
import { earlyCommit, generated, staleRead } from './line-workloads.ts'

const lines = readFileSync(new URL('line-workloads.ts', import.meta.url), 'utf8').split('\n')

const WORKLOADS = [staleRead, earlyCommit, generated('no-call'), generated('last-call')]

it.for(WORKLOADS)(
  'the decisive step of the workload $name has the line that its comment marks',
  LONG,
  async workload => {
    const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, families: [] }
    const { story } = await tracedRun(generatePlan('a', options, workload), workload)
    const line = lines.findIndex(text => text.endsWith(`// ${workload.name}`)) + 1
    expect(story.filter(({ isDecisive }) => isDecisive)).toMatchObject([{ source: `line-workloads.ts:${line}` }])
  },
)
