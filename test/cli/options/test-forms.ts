/** Defines the tests that each option of a command acts, warns or is refused. */
import { afterAll, expect, it } from 'vitest'
import { removeFolders } from '../run-cli.ts'
import { type Form, nameOf, unmetExpectations, unmetInProcesses } from './form.ts'

export function testForms(forms: readonly Form[]): void {
  afterAll(removeFolders)

  it('each option acts, warns or is refused', async () => {
    expect(await unmetExpectations(forms)).toEqual([])
  })

  for (const form of forms)
    for (const comparison of form.inProcesses ?? [])
      it(`${nameOf(form)}: ${Object.keys(comparison[1]).join(' ')} acts`, async () => {
        expect(await unmetInProcesses(comparison)).toEqual([])
      })
}
