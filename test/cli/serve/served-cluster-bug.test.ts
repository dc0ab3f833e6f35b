/** A session in which only the simulated servers break a rule fails on request only. */
import { afterAll, expect, it } from 'vitest'
import { ExitCode } from '../../../src/base/exit-code.ts'
import { exitCodeOfOutcome } from '../../../src/base/outcome.ts'
import { CliOutput } from '../../../src/cli/output.ts'
import { reportSession } from '../../../src/cli/serve/report-session.ts'
import type { ServeRequest } from '../../../src/cli/serve/serve-request.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { LimitedTrace } from '../../../src/simulator/trace/limited-trace.ts'
import { runSession } from '../../kafka/wire/served-session.ts'
import { emptyFolder, removeFolders } from '../run-cli.ts'

afterAll(removeFolders)

it('tells a cluster bug apart in a session', async () => {
  const topics = [{ name: 'orders', partitions: 1, replicationFactor: 3, configs: {} }]
  const server = { brokerSessionTimeoutMs: 1_000, brokerHeartbeatIntervalMs: 250 }
  const result = await runSession({ topics, server, defects: ['KAFKA-13790'] }, session => {
    session.toLeader('orders').request(ApiKey.Metadata, 9, { topics: null })
    const host = session.trial.view.leaderOf('orders', 0) === 'broker-1' ? 'broker-2' : 'broker-1'
    session.inject({ kind: 'crash', target: { host }, machine: false, durationUs: 2_000_000 })
    session.pass(2_000_000)
  })
  const lines: string[] = []
  const print = (line: string): void => void lines.push(line)
  const output = Object.assign(new CliOutput({ color: 'never' }), { line: print, note: print, attempt: () => false })
  const session = { plan: result.plan, result, trace: new LimitedTrace({ events: 1, bytes: 1 }) }
  const codes = [false, true].map(failOnClusterBug => {
    const request = { out: emptyFolder(), isStrict: false, switches: { failOnClusterBug } } as ServeRequest
    return exitCodeOfOutcome(reportSession(session, request, output).outcome)
  })
  expect(codes).toEqual([ExitCode.Valid, ExitCode.Invalid])
  expect(lines[0]).toMatch(/^NOT YOUR CODE reign-restarted/)
})
