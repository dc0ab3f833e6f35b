/** A served cluster in this process, with clients over TCP: time, faults and the replay of the session. */
import { afterAll, describe, expect, it, vi } from 'vitest'
import { served } from '../../../workloads/served.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import type { SessionInput } from '../../../src/plan/served-session.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import type {
  FindCoordinatorResponse,
  HeartbeatResponse,
  JoinGroupResponse,
  MetadataResponse,
  ProduceResponse,
} from '../../../src/kafka/protocol/generated/types.ts'
import { ControlPort } from '../../../src/backend/served/control-port.ts'
import { portsFrom } from '../../../src/backend/served/free-ports.ts'
import { ServedCluster } from '../../../src/backend/served/serve-cluster.ts'
import { type ClusterRequest, servedPlan } from '../../../src/backend/served/served-plan.ts'
import { runPlan, runServed } from '../../../src/trial/run-plan.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import { batchOf } from '../../kafka/wire/clients.ts'
import { elapse } from './cluster-time.ts'
import { TcpClient } from './tcp-client.ts'
import { LONG } from '../../long.ts'

const clients: TcpClient[] = []
afterAll(() => clients.forEach(client => client.close()))

interface Session {
  readonly simulation: { readonly now: number }
  readonly cluster: ServedCluster
  readonly plan: Plan
  readonly connect: (nodeId: number, clientId?: string) => TcpClient
  /** Sends a request to the control port. */
  readonly ask: (method: string, path: string, body?: object) => Promise<{ status: number; body: any }>
}

async function serve(
  request: Partial<ClusterRequest>,
  use: (session: Session) => Promise<void>,
): Promise<{ plan: Plan; result: TrialResult }> {
  const plan = servedPlan(
    { brokers: 3, topics: [{ name: 'orders', partitions: 1 }], server: {}, seed: 's', beyondBudget: false, ...request },
    Date.now(),
  )
  const inputs: SessionInput[] = []
  const ports = await portsFrom(0, 4)
  const result = await runServed(plan, served, async trial => {
    const failed: unknown[] = []
    const cluster = new ServedCluster(trial, {
      firstPort: ports[0]!,
      users: undefined,
      faults: undefined,
      record: input => void inputs.push(input),
      onError: error => void failed.push(error),
    })
    const control = new ControlPort(cluster)
    await Promise.all([cluster.opened(), control.open(ports[3]!)])
    await use({
      simulation: trial.simulation,
      cluster,
      plan,
      connect: (nodeId, clientId) => {
        const client = new TcpClient(ports[nodeId - 1]!, clientId)
        clients.push(client)
        return client
      },
      ask: async (method, path, body) => {
        const response = await fetch(`http://127.0.0.1:${ports[3]}${path}`, {
          method,
          ...(body === undefined ? {} : { body: JSON.stringify(body) }),
        })
        return { status: response.status, body: await response.json() }
      },
    }).finally(() => {
      control.close()
      cluster.stop()
    })
    expect(failed).toEqual([])
  })
  return { plan: { ...plan, served: { ...plan.served!, inputs } }, result }
}

const produce = async (client: TcpClient, value: string, acks = -1): Promise<number> => {
  const { responses } = await client.request<ProduceResponse>(ApiKey.Produce, 9, {
    transactionalId: null,
    acks,
    timeoutMs: 10_000,
    topicData: [{ name: 'orders', partitionData: [{ index: 0, records: batchOf([value]) }] }],
  })
  return responses[0]!.partitionResponses[0]!.errorCode
}

const leaderOf = async ({ ask }: Session): Promise<string> =>
  (await ask('GET', '/')).body.partitions.find(({ topic }: { topic: string }) => topic === 'orders').leader

describe('a served cluster', () => {
  it('gives its addresses, keeps records through faults on demand, and runs again with the same digests', async () => {
    const { plan, result } = await serve({ server: { brokerSessionTimeoutMs: 1_000 } }, async session => {
      const { connect, ask, cluster } = session
      const { brokers } = await connect(2).request<MetadataResponse>(ApiKey.Metadata, 9, { topics: null })
      expect(brokers.map(({ host, port }) => `${host}:${port}`).sort()).toEqual([...cluster.addresses].sort())

      expect((await ask('GET', '/healthy')).body).toEqual({ healthy: true })
      const leader = await leaderOf(session)
      expect(await produce(connect(Number(leader.at(-1))), 'before')).toBe(0)
      const { body } = await ask('POST', '/faults/crash?target=leader&topic=orders')
      expect(body).toEqual({ struck: [leader], text: expect.stringMatching(`^${leader} crashes.* healed$`) })
      expect(await ask('POST', `/faults/crash?target=${leader}`)).toMatchObject({
        status: 409,
        body: { refused: 'already down' },
      })
      expect((await ask('GET', '/healthy?within=0')).status).toBe(504)
      await vi.waitUntil(async () => (await leaderOf(session)) !== leader, 60_000)
      expect(await produce(connect(Number((await leaderOf(session)).at(-1))), 'after')).toBe(0)

      await ask('POST', `/start/${leader}`)
      expect((await ask('GET', '/healthy?within=20')).body).toEqual({ healthy: true })
      // The network of a client can be cut, but its process is not ours.
      expect((await ask('GET', '/')).body.clients).toEqual(['client-app'])
      expect((await ask('POST', '/faults/pause', { target: 'client-app' })).status).toBe(409)
      expect((await ask('POST', '/faults/partition', { target: 'client-app', for: '10ms' })).status).toBe(200)
    })
    expect(result.verdict).toBe('valid')
    expect(result.faults.length).toBe(2)
    expect(runPlan(plan, served).digests).toEqual(result.digests)
  }, 60_000)

  it('does not expire a session of 1 s while this process is blocked for 3 s', LONG, async () => {
    const server = { groupMinSessionTimeoutMs: 1 }
    await serve({ server }, async ({ connect, cluster, simulation }) => {
      const find = { keyType: 0, coordinatorKeys: ['g'] }
      let nodeId = -1
      while (nodeId < 0) {
        const found = await connect(1).request<FindCoordinatorResponse>(ApiKey.FindCoordinator, 4, find)
        nodeId = found.coordinators[0]!.nodeId
      }
      const coordinator = connect(nodeId)
      let joined: JoinGroupResponse
      do
        joined = await coordinator.request<JoinGroupResponse>(ApiKey.JoinGroup, 3, {
          groupId: 'g',
          sessionTimeoutMs: 1_000,
          rebalanceTimeoutMs: 1_000,
          memberId: '',
          protocolType: 'consumer',
          protocols: [{ name: 'range', metadata: new Uint8Array(0) }],
        })
      while (joined.errorCode !== 0)
      const { memberId, generationId } = joined
      const heartbeat = async (): Promise<number> =>
        (await coordinator.request<HeartbeatResponse>(ApiKey.Heartbeat, 3, { groupId: 'g', generationId, memberId }))
          .errorCode
      const before = cluster.slippedUs
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3_000)
      expect(await heartbeat()).toBe(0)
      expect(cluster.slippedUs - before).toBeGreaterThan(2_500_000)
      // UNKNOWN_MEMBER_ID: without a block the same silence does end the session.
      await elapse(simulation, 1_500)
      expect(await heartbeat()).toBe(25)
    })
  })

  it('tells when the simulation itself fails, and goes no further', async () => {
    const plan = servedPlan({ brokers: 1, topics: [], server: {}, seed: 's', beyondBudget: false }, Date.now())
    const [firstPort] = await portsFrom(0, 1)
    const recorded: SessionInput[] = []
    await runServed(plan, served, async trial => {
      const failure = await new Promise(resolve => {
        const cluster = new ServedCluster(trial, {
          firstPort: firstPort!,
          users: undefined,
          faults: undefined,
          record: input => void recorded.push(input),
          onError: error => {
            cluster.heal()
            cluster.stop()
            resolve(error)
          },
        })
        // On a slow machine, the constructor sets the clocks and runs due events, before `cluster` has a value.
        trial.simulation.schedule(1_000, () => {
          throw new Error('a mistake of ours')
        })
      })
      expect(failure).toMatchObject({ message: 'a mistake of ours' })
    })
    expect(recorded.filter(([, what]) => what !== 'clock')).toEqual([])
  }, 60_000)

  it('tells when the authentication of a client fails by a mistake of this program', async () => {
    const plan = servedPlan({ brokers: 1, topics: [], server: {}, seed: 's', beyondBudget: false }, Date.now())
    const [firstPort] = await portsFrom(0, 1)
    const users = new Map<string, string>()
    users.get = () => {
      throw new Error('a mistake of ours')
    }
    await runServed(plan, served, async trial => {
      const failure = await new Promise(resolve => {
        const cluster = new ServedCluster(trial, {
          firstPort: firstPort!,
          users,
          faults: undefined,
          record: () => {},
          onError: error => {
            cluster.stop()
            resolve(error)
          },
        })
        void cluster.opened().then(async () => {
          const client = new TcpClient(firstPort!)
          clients.push(client)
          await client.request(ApiKey.SaslHandshake, 1, { mechanism: 'PLAIN' })
          void client.request(ApiKey.SaslAuthenticate, 1, { authBytes: Buffer.from('\0ann\0secret') })
        })
      })
      expect(failure).toMatchObject({ message: 'a mistake of ours' })
    })
  }, 20_000)

  it('answers with the fault that was asked for while a drawn one is skipped', async () => {
    await serve({}, async ({ cluster }) => {
      const crash = { kind: 'crash', target: { host: 'broker-1' }, machine: false, durationUs: 60_000_000 } as const
      expect(cluster.inject('crash', new Map([['target', 'broker-1']]))).toMatchObject({ struck: ['broker-1'] })
      // Comes due, and is skipped, when the clock catches up for the next request.
      cluster.input(['faults', [{ id: 0, when: { at: 1 }, action: crash }]])
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5)
      expect(cluster.inject('slow', new Map([['target', 'broker-2']]))).toMatchObject({ struck: ['broker-2'] })
      expect(cluster.trial.nemesis!.skipped).toMatchObject([{ why: 'already down' }])
    })
  }, 60_000)

  it('says what the control port does not know', async () => {
    await serve({}, async ({ ask }) => {
      expect((await ask('POST', '/faults/crush')).body).toMatchObject({ hint: expect.stringContaining("'crash'") })
      expect((await ask('POST', '/faults/crash?target=broker-9')).status).toBe(400)
      expect((await ask('POST', '/faults/crash?targt=broker-1')).body.hint).toContain("'target'")
      expect((await ask('POST', '/start/broker-4')).status).toBe(400)
      expect((await ask('GET', '/nothing')).status).toBe(404)
      expect(Object.keys((await ask('GET', '/faults')).body)).toContain('half-open')
    })
  }, 60_000)
})
