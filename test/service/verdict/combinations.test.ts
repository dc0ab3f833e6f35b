/** Tests that the model of a generated service gets exactly the right verdict, whichever traits it combines. */
// @module-tag guard
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { itScaled } from '../../long.ts'
import { verdictOf } from './model-service.ts'
import { doesHarm, planTrial, type Run, RUNS, SECOND_INPUT_STEPS, TRIGGERS } from './subscription-service.ts'
import { MISTAKE_NAMES, type Service, services } from './traits.ts'

/** This record creates a subscription plan that no other step changes. */
const SINGLE_RECORD = 9

/** Returns `valid`, `invalid`, or the code of the reason for an unknown verdict. */
async function verdictOn(service: Service, run: Run, changes = {}) {
  const { model, deliveries } = planTrial(service, run)
  const { findings, whyNothingChecked, whyPartlyChecked, exceptions } = await verdictOf(
    { ...model, ...changes },
    deliveries,
  )
  expect(exceptions.unconfirmed).toBeUndefined()
  return whyNothingChecked?.reasonCode ?? (findings.length > 0 ? 'invalid' : (whyPartlyChecked?.reasonCode ?? 'valid'))
}

function forAll(all: fc.Arbitrary<Service>, numRuns: number, body: (service: Service, run: Run) => Promise<void>) {
  return fc.assert(
    fc.asyncProperty(all, fc.noBias(RUNS), async (service, run) => void (await body(service, run))),
    { numRuns },
  )
}

itScaled('a correct service with any combination of traits is valid', 1_400, count =>
  forAll(services(), count, async (service, run) => expect(await verdictOn(service, run)).toBe('valid')),
)

for (const mistake of MISTAKE_NAMES)
  itScaled(`a service with the mistake ${mistake} is invalid in exactly the runs in which it does harm`, 30, count =>
    forAll(services(mistake), count, async (service, given) => {
      const run = { ...given, fault: TRIGGERS[mistake] }
      expect(await verdictOn(service, run)).toBe(doesHarm(service, run) ? 'invalid' : 'valid')
      const target = mistake === 'early-response' ? SECOND_INPUT_STEPS[0]! : SINGLE_RECORD
      expect(await verdictOn(service, { ...run, target })).toBe('invalid')
    }),
  )

// No combination of traits is unknown by itself. These are unknown because of the definition or the reference run.
it.each<[string, string, Partial<Run>, object]>([
  ['a dead letter in a topic without a role', 'sink-role-needed', { fault: 'database error' }, { sinks: {} }],
  ['a reference run that gets stuck', 'reference-failed', { first: 12 }, { reference: { isStuck: true } }],
])('a correct service gets an unknown verdict after %s', (_, code, ofRun, changes) =>
  forAll(
    services().filter(({ deadLetters, ignores }) => deadLetters === 'failed' && ignores === 'nothing'),
    3,
    async (service, run) =>
      expect(await verdictOn(service, { ...run, ...ofRun, target: SINGLE_RECORD }, changes)).toBe(code),
  ),
)
