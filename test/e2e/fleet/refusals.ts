/** Servers that are refused, credentials, and TLS. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { freePort, LocalFleet } from '../../../bench/fleet/local-fleet.ts'
import { assertNothingLeft, CHEAP } from './answers.ts'

async function assertRefused(fleet: LocalFleet, args: readonly string[], reason: RegExp): Promise<void> {
  const run = fleet.trial('refused', [...args, '--verbose'])
  await run.ended
  assert.equal(run.code, 64, run.output)
  assert.match(run.output, reason)
}

export function checkRefusals(): Promise<string> {
  const settings = ['--maxmemory-policy', 'volatile-lru', '--rename-command', 'CONFIG', '']
  return LocalFleet.with(settings, async fleet => {
    const { url, password } = fleet
    await assertRefused(fleet, ['worker', '--redis', url], /eviction policy volatile-lru/)
    await assertRefused(fleet, ['run', '--redis', url], /eviction policy volatile-lru/)
    await assertRefused(fleet, ['worker', '--redis', url.replace(password, `${password}x`)], /WRONGPASS/)
    await assertRefused(fleet, ['worker', '--redis', url.replace(`:${password}@`, '')], /NOAUTH/)
    await assertRefused(fleet, ['worker', '--redis', `${url}/99`], /DB index/)
    await assertRefused(fleet, ['worker', `--reddis=${url}`], /unknown option/)
    await assertRefused(fleet, ['run', url], /no workload/)
    await assertNothingLeft(fleet)
    return 'an eviction policy without CONFIG, credentials, a database, and URLs in the wrong place'
  })
}

export function checkTls(): Promise<string> {
  return LocalFleet.with([], async fleet => {
    const key = join(fleet.folder, 'key.pem')
    const certificate = join(fleet.folder, 'certificate.pem')
    const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=redis -addext subjectAltName=IP:127.0.0.1'.split(' ')
    execFileSync('openssl', [...request, '-keyout', key, '-out', certificate], { stdio: 'ignore' })
    const port = `${await freePort()}`
    await fleet.server.stop('SIGTERM')
    const files = ['--tls-cert-file', certificate, '--tls-key-file', key]
    await fleet.startServer(['--tls-port', port, ...files, '--tls-auth-clients', 'no'])
    const bare = `rediss://127.0.0.1:${port}/1`
    const url = `rediss://default:${fleet.password}@127.0.0.1:${port}/1`
    await assertRefused(fleet, ['worker', '--redis', url], /certificate[^]*NODE_EXTRA_CA_CERTS/)

    const trust = { NODE_EXTRA_CA_CERTS: certificate }
    const worker = fleet.trial('worker', ['worker', '--redis', url, '--jobs', '1'], trust)
    await worker.prints('waiting for campaigns')
    const listed = execFileSync('ps', ['-ww', '-o', 'args=', '-p', `${worker.child.pid}`], { encoding: 'utf8' })
    assert.ok(listed.includes('worker') && !listed.includes(fleet.password), listed)
    const env = { ...trust, TRIAL_REDIS_PASSWORD: fleet.password }
    const run = fleet.trial('starter', ['run', ...CHEAP, '--seeds', '3', '--redis', bare], env)
    await run.prints('3 trials: 3 valid')
    await run.ended
    await assertNothingLeft(fleet)
    return 'a self-signed certificate, refused and then trusted; no password in the list of processes'
  })
}
