/** Sessions in files beside their plan, and what a plan file may say about them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, describe, expect, it } from 'vitest'
import type { Plan } from '../../../src/plan/plan.ts'
import { RECORDING_FORMAT, type SessionInput } from '../../../src/plan/served-session.ts'
import { servedPlan } from '../../../src/backend/served/served-plan.ts'
import { SessionRecorder } from '../../../src/stored/recordings/session-recorder.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { StoredRecording } from '../../../src/stored/recordings/stored-session.ts'

const folder = mkdtempSync(join(tmpdir(), 'trial-session-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const plan = servedPlan({ brokers: 3, topics: [], server: {}, seed: 's', beyondBudget: false }, 1_790_000_000_000)
const INPUTS: readonly SessionInput[] = [
  [5, 'open', 1, 'broker-1'],
  [5, 'data', 1, Buffer.from('x'.repeat(300_000)).toString('base64')],
  [9, 'fault', { kind: 'half-open', target: { host: 'broker-1' } }],
  [9, 'heal'],
  [12, 'clock', 5_000],
  [20, 'close', 1],
  [20, 'end'],
]
const text = INPUTS.map(input => `${JSON.stringify(input)}\n`).join('')

function planFileWith(inputs: unknown, name = 'x.trial.json', fields = {}): string {
  const path = join(folder, name)
  const file = { format: 1, build: 'b', plan: { ...plan, served: { ...plan.served, inputs, ...fields } } }
  writeFileSync(path, JSON.stringify(file))
  return path
}

const inputsOf = ({ served }: Plan): SessionInput[] => [...served!.inputs]

describe('a stored session', () => {
  it('is read from the file that the plan names, packed or not', () => {
    writeFileSync(join(folder, 's.jsonl'), text)
    writeFileSync(join(folder, 's.jsonl.gz'), gzipSync(text))
    for (const inputs of ['s.jsonl', 's.jsonl.gz', INPUTS])
      expect(inputsOf(readPlanFile(planFileWith(inputs)).plan)).toEqual(INPUTS)
    // A plan names a file beside it, never one elsewhere.
    expect(() => readPlanFile(planFileWith('../../etc/none.jsonl'))).toThrow(join(folder, 'none.jsonl'))
  })

  it('can be read while it is written, and after its writer was killed', () => {
    const recorder = new SessionRecorder(join(folder, 'live'), plan, recorded => [
      'repro.trial.json',
      JSON.stringify({ format: 1, build: 'b', plan: recorded }),
    ])
    for (const input of INPUTS) recorder.add(input)
    const { plan: stored } = readPlanFile(join(folder, 'live', 'repro.trial.json'))
    expect(inputsOf(stored)).toEqual(INPUTS.slice(0, 2))
    recorder.close()
    expect(inputsOf(stored)).toEqual(INPUTS)
    writeFileSync(join(folder, 'cut.jsonl'), text.slice(0, -4))
    expect([...new StoredRecording(join(folder, 'cut.jsonl'))]).toEqual(INPUTS.slice(0, -1))
  })

  it('has a format number, is read without one, and is refused with a newer one before its inputs are read', () => {
    const read = (format: unknown, inputs: unknown) => readPlanFile(planFileWith(inputs, undefined, { format })).plan
    const newer = RECORDING_FORMAT + 1
    expect(plan.served).toHaveProperty('format', RECORDING_FORMAT)
    expect(inputsOf(read(undefined, INPUTS))).toEqual(INPUTS)
    expect(() => read(newer, [[5, 'new-kind']])).toThrow(`format ${newer}`)
    for (const wrong of [0, '1']) expect(() => read(wrong, INPUTS)).toThrow('plan.served.format')
  })

  it('is checked when its plan is read', () => {
    const wrong: readonly (readonly [inputs: unknown, sentence: string])[] = [
      [[[5, 'open', 1, 'broker-9']], "plan.served.inputs[0] opens a connection to 'broker-9'"],
      [
        [
          [5, 'heal'],
          [4, 'heal'],
        ],
        'plan.served.inputs[1] is at 4',
      ],
      [[[5, 'data', 1, 'no base64!']], 'plan.served.inputs[0]'],
      [[[5, 'fault', { kind: 'crush' }]], 'plan.served.inputs[0]'],
      [7, 'plan.served.inputs is 7'],
    ]
    for (const [inputs, sentence] of wrong) expect(() => readPlanFile(planFileWith(inputs))).toThrow(sentence)
    writeFileSync(join(folder, 'bad.jsonl'), `${text}{}\n`)
    expect(() => readPlanFile(planFileWith('bad.jsonl'))).toThrow("line 8 of '")
  })
})
