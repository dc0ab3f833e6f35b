/** Tests that each reader of users' files names the limit that a file exceeds, and skips none in silence. */
import { readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { INPUT_LIMITS, type LimitName, limitOf, limitText } from '../../src/base/files/input-limits.ts'
import { readWithin } from '../../src/base/files/read-file.ts'
import { masked } from '../../src/base/secrets/secrets.ts'
import { readComposeEnvFile } from '../../src/formats/env-file.ts'
import { readConfigText } from '../../src/formats/read-text.ts'
import { parseYamlNodes } from '../../src/formats/yaml-nodes.ts'
import { openApiRoutes } from '../../src/init/given/openapi.ts'
import { samplePlans } from '../../src/init/given/sample-plans.ts'
import { noteVariable, readForService, variablesAt } from '../../src/service/hosting/env-files.ts'
import { parseSamples } from '../../src/formats/samples/read-samples.ts'
import { readText } from '../../src/service/hosting/project-files.ts'
import { readSchemaFile } from '../../src/service/hosting/registry/schema-text.ts'
import { parsePlanFile, readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'

afterAll(removeFolders)
afterEach(() => void vi.unstubAllEnvs().restoreAllMocks())

function fileBeyond(limit: LimitName, excess = 1): string {
  const file = join(emptyFolder(), 'large')
  writeFileSync(file, '')
  truncateSync(file, limitOf(limit) + excess)
  return file
}

const nested = (depth: number, inner = ''): string => '['.repeat(depth) + inner + ']'.repeat(depth)
const lines = (length: number, line: (at: number) => string) => Array.from({ length }, (_, at) => line(at)).join('\n')
const yaml = (text: string) => parseYamlNodes('a.yaml', text)
const exceeds = (limit: LimitName) => expect.objectContaining({ code: 'input', limit })

function doubled(times: number, start: string): string {
  const variables = readComposeEnvFile('.env', `A=${start}\n${'A=$A${A}\n'.repeat(times)}`, () => undefined)
  return variables.get('A')!.text()
}

it.each<[string, LimitName, () => unknown]>([
  ['a cluster file', 'file-size', () => readConfigText(fileBeyond('file-size'))],
  ['a schema', 'file-size', () => readSchemaFile(fileBeyond('file-size'))],
  ['an env file', 'file-size', () => variablesAt(fileBeyond('file-size'))],
  ['a plan', 'data-size', () => readPlanFile(fileBeyond('data-size'))],
  ['a plan', 'depth', () => parsePlanFile(nested(20_000), 'a.json')],
  ['a sample', 'depth', () => parseSamples(nested(20_000), 'a.json')],
  ['a sample', 'sample-fields', () => samplePlans([{ number: 1, headers: {}, value: Array(10_001).fill(1) }], 'a')],
  ['YAML', 'depth', () => yaml('- '.repeat(20_000))],
  ['aliases', 'depth', () => yaml(`- &a ${nested(300)}\n- ${nested(300, '*a')}`)],
  ['aliases', 'expansion', () => yaml(`- &a0 x\n${lines(40, at => `- &a${at + 1} [*a${at}, *a${at}]`)}`)],
  ['variables', 'variable-length', () => doubled(40, 'x')],
  ['variables', 'depth', () => doubled(600, '')],
])('refuses %s beyond the limit %s', (_, limit, read) => expect(read).toThrow(exceeds(limit)))

it('limits the tokens of YAML, and the references of OpenAPI', LONG, () => {
  expect(() => yaml('#\n'.repeat(250_001))).toThrow(exceeds('yaml-tokens'))
  const schema = { allOf: Array(10).fill({ $ref: '#/schema' }) }
  const api = { swagger: '2.0', schema, paths: { '/': { post: { parameters: [{ in: 'body', schema }] } } } }
  expect(() => openApiRoutes(JSON.stringify(api), 'a.json')).toThrow(exceeds('expansion'))
})

it('reads what is at a limit, or within a raised one', () => {
  expect([yaml(nested(500, 'a')).length, doubled(499, '')]).toEqual([1, ''])
  const at = fileBeyond('project-file-size', 0)
  const beyond = fileBeyond('project-file-size')
  expect(readWithin('project-file-size', at).length).toBe(2 ** 20)
  vi.stubEnv('KAFKA_TRIAL_LIMIT_FACTOR', '2')
  expect(readWithin('project-file-size', beyond).length).toBe(2 ** 20 + 1)
})

it('warns once of a project file that it skips', () => {
  const file = fileBeyond('project-file-size')
  const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  expect([readText(file), readText(file)]).toEqual([undefined, undefined])
  expect(warn.mock.calls).toEqual([[expect.stringContaining(file)]])
})

it('masks the secrets of a large file from which a service sets variables', () => {
  const file = join(emptyFolder(), 'settings')
  const secret = 'dummy-4hT9zQ1xLp'
  writeFileSync(file, `# ${'x'.repeat(300_000)}\nLARGE_FILE_KEY=${secret}\n`)
  readForService(file)
  noteVariable('LARGE_FILE_KEY', secret)
  expect(masked(secret)).not.toContain(secret)
})

it.each(Object.keys(INPUT_LIMITS) as LimitName[])('states the limit %s in the manual', name => {
  const page = readFileSync(new URL('../../docs/reference/command-line.md', import.meta.url), 'utf8')
  expect(page).toContain(`| \`${name}\` | ${limitText(name)} |`)
})
