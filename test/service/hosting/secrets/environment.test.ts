/** Tests which variables of the machine are secrets of a definition. */
import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { secretsFromEnvironment, secretsOfOptions } from '../../../../src/base/secrets/environment.ts'
import { forgetSecrets } from '../../../../src/base/secrets/secrets.ts'
import { projectSecrets, withEnvironment } from '../../../../src/service/hosting/secrets/project-secrets.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'

afterEach(() => void vi.unstubAllEnvs())
afterEach(forgetSecrets)
afterAll(removeFolders)

const folder = emptyFolder()

function isSecret(value: string, definition: object, code = ''): boolean {
  const file = join(folder, 'trial.config.ts')
  writeFileSync(file, code)
  vi.stubEnv('PARTNER_DOOR', value)
  return secretsFromEnvironment(definition, file).some(({ name }) => name === 'PARTNER_DOOR')
}

it.each<[string, string, object, string?]>([
  ['passed under another name', 'winter-garden', { env: { A: 'winter-garden' } }],
  ['a part of an argument', 'sesame', { args: ['--door=sesame'] }],
  ['escaped in a URL', 'a b&c', { env: { A: 'https://me:a%20b%26c@host' } }],
  ['encoded in a header', 'sesame', { feeds: [{ headers: { a: btoa('me:sesame') } }] }],
  ['read by a function', 'sesame', {}, 'const value = () => process.env.PARTNER_DOOR'],
  ['a URL whose user is named like a folder', 'amqp://tmp:sesame@host', { env: { A: 'amqp://tmp:sesame@host' } }],
])('a value is a secret if it is %s', (_, value, definition, code) => {
  expect(isSecret(value, definition, code)).toBe(true)
})

it.each<[string, string, object, string?]>([
  ['not used', 'sesame', { env: { A: 'sesameseed' } }],
  ['a literal of the file', 'billing', { env: { A: 'billing' } }, "env: { A: 'billing' }"],
  ['harmless', 'localhost:9092', { env: { A: 'localhost:9092' } }],
  ['a list of paths', [folder, '/missing/bin'].join(delimiter), {}, 'process.env.PARTNER_DOOR'],
  ['a part of a path', 'runner', { cwd: join(folder, 'runner') }],
])('a value is no secret if it is %s', (_, value, definition, code) => {
  expect(isSecret(value, definition, code)).toBe(false)
})

it('the options that a real process inherits may have secrets', () => {
  const secrets = secretsOfOptions({ USER: 'runner', JAVA_OPTS: '-Xmx1g -Ddoor="open sesame" -Dfile.encoding=UTF-8' })
  expect(secrets).toEqual([{ name: 'door', value: 'open sesame', source: 'environment' }])
})

it('an address from the environment is masked in a recording, unless a sink spells it out', () => {
  const env = { A: 'https://chat.example/a' }
  vi.stubEnv('PARTNER_DOOR', env.A)
  const hidden = (sinks: Record<string, object>): string =>
    projectSecrets(withEnvironment({ name: 'a', feeds: [], env, sinks }, { env }), folder).masks.hide('chat.example')
  expect([hidden({}), hidden({ 'POST https://chat.example/a': {} })]).toEqual(['[PARTNER_DOOR.host]', 'chat.example'])
})
