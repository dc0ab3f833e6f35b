/** A snapshot of real servers shows a controller that is down, although all brokers and topics are healthy. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import type { ClusterReport } from '../../../reports/cluster/cluster-report.ts'
import { LOOPBACK } from '../../../src/backend/kafka/jvm/jvm-group.ts'
import { KafkaServer } from '../../../src/backend/kafka/jvm/kafka-server.ts'
import { openKafka } from '../../../src/backend/kafka/jvm/open-kafka.ts'
import { reservePorts } from '../../../src/backend/kafka/jvm/reserve-ports.ts'
import { readCluster } from '../../../src/formats/cluster/read-cluster.ts'
import { parseSnapshot } from '../../../src/formats/cluster/snapshot-file.ts'
import { trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { doubtsIn } from '../../formats/cluster/cluster-files.ts'

const BROKERS = [1, 2, 3]
const VOTERS = [1, 2, 9]
const POLL = { timeout: 240_000, interval: 500 }

it('meets --require broker only while all three controllers run', LONG, async () => {
  const group = await openKafka()
  onTestFinished(() => group.close())
  const ports = await reservePorts(BROKERS.length + VOTERS.length)
  const brokerAddress = (id: number): string => `${LOOPBACK}:${ports[BROKERS.indexOf(id)]}`
  const voterAddress = (id: number): string => `${LOOPBACK}:${ports[BROKERS.length + VOTERS.indexOf(id)]}`
  function serverOf(id: number): KafkaServer {
    const listeners = {
      ...(BROKERS.includes(id) && { broker: `PLAINTEXT://${brokerAddress(id)}` }),
      ...(VOTERS.includes(id) && { controller: `CONTROLLER://${voterAddress(id)}` }),
    }
    const settings = {
      'node.id': id,
      'process.roles': Object.keys(listeners).join(),
      listeners: Object.values(listeners).join(),
      'controller.quorum.voters': VOTERS.map(voter => `${voter}@${voterAddress(voter)}`).join(),
      'default.replication.factor': 3,
      'min.insync.replicas': 2,
    }
    return new KafkaServer(group, { settings })
  }

  const file = join(group.folder, 'cluster.json')
  async function snapshot() {
    const { code, stderr } = await trial(
      group.folder,
      'snapshot',
      '--bootstrap-server',
      brokerAddress(1),
      '--out',
      file,
    )
    const { brokers, voterLags } = parseSnapshot(file, readFileSync(file, 'utf8'))
    const lagging = voterLags?.filter(({ ms }) => ms === null || ms > 2_000)
    return {
      code,
      brokers: brokers.length,
      lagging,
      warns: stderr.includes('voter 9'),
      doubts: doubtsIn(readCluster([file])),
    }
  }
  async function requireBroker() {
    const flags = '--set acks=all --disks persistent --require broker --no-advice --jobs 1 --reporter json'
    const { code, stdout } = await trial(group.folder, 'guarantees', file, ...flags.split(' '))
    return [code, (JSON.parse(stdout) as ClusterReport).required[0]!.verdict]
  }
  const healthy = { code: 0, brokers: 3, lagging: [], warns: false, doubts: [] }
  const down = (ms: unknown) => ({ ...healthy, lagging: [{ id: 9, ms }], warns: true, doubts: ['voter-lagging'] })

  const brokers = BROKERS.map(serverOf)
  const controller = serverOf(9)
  for (const server of [...brokers, controller]) await server.format()
  for (const broker of brokers) broker.start()
  await expect
    .poll(() => brokers.every(({ log }) => log.some(line => line.includes('Server started'))), POLL)
    .toBe(true)
  await expect.poll(snapshot, POLL).toEqual(down(null))

  controller.start()
  await expect.poll(snapshot, POLL).toEqual(healthy)
  expect(await requireBroker()).toEqual([0, 'valid'])

  await controller.stop('SIGKILL')
  // A leader that is elected after the kill has no time for this voter.
  await expect.poll(snapshot, POLL).toEqual(down(expect.toBeOneOf([null, expect.any(Number)])))
  expect(await requireBroker()).toEqual([2, 'unknown'])
})
