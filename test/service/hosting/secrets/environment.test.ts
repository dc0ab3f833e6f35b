/** Tests which variables of the machine are secrets of a definition. */
import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterAll, afterEach, beforeEach, expect, it, vi } from 'vitest'
import { secretsFromEnvironment, secretsOfOptions } from '../../../../src/base/secrets/environment.ts'
import { addSecret, declareHarmless, forgetSecrets, masked } from '../../../../src/base/secrets/secrets.ts'
import { TestOutput } from '../../../../src/api/vitest/test-output.ts'
import { testRequestOf } from '../../../../src/api/vitest/test-request.ts'
import { checkRequest } from '../../../../src/campaign/run-request.ts'
import { explainMasks } from '../../../../src/service/hosting/secrets/explain-masks.ts'
import {
  projectSecrets,
  withEnvironment,
  withMaskedSinks,
} from '../../../../src/service/hosting/secrets/project-secrets.ts'
import { codeOfDefinition } from '../../../../workloads/user/definition-code.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'

afterEach(() => void vi.unstubAllEnvs())
beforeEach(forgetSecrets)
afterEach(forgetSecrets)
afterAll(removeFolders)

const folder = emptyFolder()
writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions: { paths: { '@/*': ['./*'] } } }))
writeFileSync(join(folder, 'roles.mjs'), 'export const role = Role.PARTNER_DOOR')
writeFileSync(join(folder, 'settings.mjs'), 'export const DOOR = process.env.PARTNER_DOOR')

function isSecret(value: string, definition: object, code = ''): boolean {
  const file = join(folder, 'trial.config.ts')
  writeFileSync(file, code)
  vi.stubEnv('PARTNER_DOOR', value)
  return secretsFromEnvironment(definition, codeOfDefinition(file)).some(({ name }) => name === 'PARTNER_DOOR')
}

it.each<[string, string, object, string?]>([
  ['passed under another name', 'winter-garden', { env: { A: 'winter-garden' } }],
  ['a part of an argument', 'sesame', { args: ['--door=sesame'] }],
  ['escaped in a URL', 'a b&c', { env: { A: 'https://me:a%20b%26c@host' } }],
  ['encoded in a header', 'sesame', { feeds: [{ headers: { a: btoa('me:sesame') } }] }],
  ['read by a function', 'sesame', {}, 'const value = () => process.env.PARTNER_DOOR'],
  ['read by an imported module', 'sesame', {}, "import { DOOR } from './settings.mjs'"],
  ['in a command that begins with a path', 'sesame', { command: '/bin/sh run.sh --door sesame' }],
  ['read by a module behind an alias', 'sesame', {}, "import { DOOR } from '@/settings.mjs'"],
  ['also an identifier', 'billing', { env: { A: 'billing' } }, 'const billing = 1'],
  ['read after a comment', 'sesame', {}, '/* CI */ const door = () => process.env.PARTNER_DOOR'],
  ['in bytes', 'sesame', { responses: { a: Buffer.from('sesame') } }],
  ['a URL whose user is named like a folder', 'amqp://tmp:sesame@host', { env: { A: 'amqp://tmp:sesame@host' } }],
])('a value is a secret if it is %s', (_, value, definition, code) => {
  expect(isSecret(value, definition, code)).toBe(true)
})

it.each<[string, string, object, string?]>([
  ['not used', 'sesame', { env: { A: 'sesameseed' } }],
  ['a literal of the file', 'billing', { env: { A: 'billing' } }, "env: { A: 'billing' }"],
  ['named only in a comment', 'sesame', {}, '// Not PARTNER_DOOR.\nprocess.env.OTHER'],
  ['named like a constant of an import', 'sesame', {}, "import './roles.mjs'; process.env.OTHER"],
  ['harmless', 'localhost:9092', { env: { A: 'localhost:9092' } }],
  ['a list of paths', [folder, '/missing/bin'].join(delimiter), {}, 'process.env.PARTNER_DOOR'],
  ['a part of a path', 'runner', { cwd: join(folder, 'runner') }],
])('a value is no secret if it is %s', (_, value, definition, code) => {
  expect(isSecret(value, definition, code)).toBe(false)
})

it('a seed from a variable stays readable', async () => {
  const seed = '0b8f6c1e52a74d39'
  addSecret({ name: 'GITHUB_SHA', value: seed, source: 'environment' })
  const output = new TestOutput()
  checkRequest(await testRequestOf({ workload: 'produce-consume', seed, report: false }, output), output)
  expect(masked(seed)).toBe(seed)
})

it('the options that a real process inherits may have secrets', () => {
  const secrets = secretsOfOptions({ USER: 'runner', JAVA_OPTS: '-Xmx1g -Ddoor="open sesame" -Dfile.encoding=UTF-8' })
  expect(secrets).toEqual([{ name: 'door', value: 'open sesame', source: 'environment' }])
})

it('an address from the environment is masked in a recording and in `sinks`, unless the code has its host', () => {
  const env = { A: 'https://chat.example/open-sesame-please' }
  vi.stubEnv('PARTNER_DOOR', env.A)
  const shown = (code: string) => {
    const file = join(folder, 'trial.config.ts')
    writeFileSync(file, code)
    const options = { name: 'a', command: ['a'], feeds: [], env, sinks: { [`POST ${env.A}`]: {} } }
    const definition = withMaskedSinks(withEnvironment(options, options, file), folder)
    return [...Object.keys(definition.sinks), projectSecrets(definition, folder).masks.hide('chat.example')]
  }
  expect(shown('')).toEqual(['POST https://[PARTNER_DOOR.host]/[PARTNER_DOOR.path]', '[PARTNER_DOOR.host]'])
  expect(shown("'host chat.example'")).toEqual(['POST https://chat.example/[PARTNER_DOOR.path]', 'chat.example'])
})

it('the plain path of a webhook is masked although the code has its host', () => {
  const env = { A: 'https://chat.example/hooks/sesame' }
  const file = join(folder, 'trial.config.ts')
  vi.stubEnv('WEBHOOK_URL', env.A)
  writeFileSync(file, "'host chat.example'")
  const { masks } = projectSecrets(withEnvironment({ name: 'a', feeds: [], env }, { env }, file), folder)
  expect(masks.hideAddress('chat.example', '/hooks/sesame')).toBe('chat.example/[WEBHOOK_URL.path]')
})

it('a setting whose value comes from the environment is harmless if its variable is', () => {
  const env = { A: 'DUMMY-0b8f6c1e52a74d39' }
  vi.stubEnv('PARTNER_DOOR', env.A)
  projectSecrets(withEnvironment({ name: 'a', feeds: [], env }, { env }), folder)
  expect(explainMasks([masked(env.A)], { workload: 'a', operations: [] })).toEqual([
    "Masked: [A] from the environment. If PARTNER_DOOR holds no secret, add to the definition: `harmless: ['PARTNER_DOOR']`",
  ])
  declareHarmless(['PARTNER_DOOR'], folder)
  expect(masked(env.A)).toBe(env.A)
})
