/** Tests the parts of `npm run test:e2e -- combinations`, and takes one of its services through `trial init`. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { expect, it, onTestFinished } from 'vitest'
import { coveringServices } from '../e2e/combinations/covering-services.ts'
import { programOf } from '../e2e/combinations/program.ts'
import { initProject, writeProject } from '../e2e/combinations/project.ts'
import { LONG } from '../long.ts'
import { MISTAKE_NAMES, nameOf, NAMES, reduced, serviceNamed, services } from './verdict/traits.ts'

it.each(MISTAKE_NAMES)('records the line of %s', mistake => {
  for (const service of fc.sample(services(mistake), 3)) {
    const { source, mistakeLine } = programOf(service)
    const correct = programOf({ ...service, mistake: undefined })
    const line = source.split('\n')[mistakeLine! - 1]
    const [now, before] = [source, correct.source].map(text => text.split('\n').filter(one => one === line).length)
    expect(correct.mistakeLine).toBeUndefined()
    if (mistake === 'no-guard') expect(line).toMatch(/INSERT INTO (?:ledger|outbox)/)
    else expect(now).toBe(before! + 1)
  }
})

it('reduces a service to the traits that its wrong result and its mistake need', async () => {
  const service = serviceNamed('input=lifecycle,cancel=delete,total=global,timer=snapshot,mistake=lost-update')
  const least = await reduced(service, async ({ timer }) => timer !== 'none')
  expect(nameOf(least)).toBe('total=global,timer=snapshot,mistake=lost-update')
})

it('covers every pair of traits', LONG, () => {
  const chosen = coveringServices(1)
  const name = fc.constantFrom(...NAMES)
  const isCovered = fc.property(services(), name, name, (service, a, b) =>
    chosen.some(one => one[a] === service[a] && one[b] === service[b]),
  )
  fc.assert(isCovered, { numRuns: 20_000 })
})

it(
  'init proposes to filter an ignored event beside a timer, and seeds no row that the service creates',
  LONG,
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const service = serviceNamed('input=lifecycle,ignores=one-type,history=by-serial,timer=snapshot')
    writeProject(service, folder)
    expect(await initProject(service, folder)).toMatchObject({ code: 0 })
    expect(readFileSync(join(folder, 'trial.config.ts'), 'utf8').match(/\b(?:seed|filtered):/g)).toEqual(['filtered:'])
  },
)
