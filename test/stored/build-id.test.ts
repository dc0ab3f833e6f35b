/** Tests which files decide the id of a build. A run folder of the same build keeps its page. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { hashSources } from '../../src/stored/build-id.ts'

const root = mkdtempSync(join(tmpdir(), 'kafka-trial-id-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))
for (const folder of ['src', 'checkers', 'workloads', 'reports']) mkdirSync(join(root, folder))

it.each([
  ['src/simulator/kernel/kernel.ts', true],
  ['reports/story/story.ts', true],
  ['reports/page/client/main.tsx', true],
  ['reports/page/client/client.css', true],
  ['reports/runs/t5abc/regression.test.ts', false],
  ['reports/page.html', false],
])('%s is a source of the build: %s', (path, isSource) => {
  const before = hashSources(root)
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), 'new')
  expect(hashSources(root) !== before).toBe(isSource)
})
