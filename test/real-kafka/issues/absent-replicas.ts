/** Scenes in which one of three brokers is cut off, paused or killed, and the others go on without it. */
import { defineScene } from '../scene.ts'
import { must } from '../stage/must.ts'
import { THREE_BROKERS } from '../stage/shapes.ts'
import type { Stage } from '../stage/stage.ts'

/** About five seconds of them. */
const IDLE_FETCHES = 10

const watermarkWaits = defineScene({
  id: 'watermark-waits-for-write',
  does:
    'A record is written with `acks=1` while one of three replicas is cut off, and `min.insync.replicas` is then ' +
    'lowered from 3 to 2. The record stays unreadable through ten fetches of the other follower, until the next write.',
  control: 'The setting is lowered before the record is written.',
  shape: THREE_BROKERS,
  async play(stage, isControl) {
    const topic = await stage.topic({ 'min.insync.replicas': 3 })
    async function lower(): Promise<void> {
      await topic.configure({ 'min.insync.replicas': 2 })
      await stage.awaitSettings(1, 'topic', topic.name, { 'min.insync.replicas': 2 })
    }
    async function idle(count: number): Promise<void> {
      const fetches = stage.network.watch({ api: 'Fetch', from: 2, to: 1 })
      await stage.until('fetches of broker 2', () => fetches.length >= count)
    }
    await topic.produce(['first'])
    stage.network.cut((from, to) => from === 3 && to === 1)
    if (isControl) await lower()
    await topic.produce(['second'], { acks: 1 })
    await topic.awaitIsr([1, 2], 1)
    // The leader checks its high watermark once more while it applies the new ISR.
    await idle(2)
    const { topicId } = (await stage.ask(1, 'Metadata', { topics: [{ name: topic.name }] })).topics[0]!
    const isrChanges = stage.network.watch({
      api: 'AlterPartition',
      request: ({ topics }) => topics.some(each => each.topicId === topicId),
    })
    if (!isControl) await lower()
    await idle(IDLE_FETCHES)
    const whileIdle = await topic.read()
    must(isrChanges.length === 0, 'the ISR stays as it is')
    await topic.produce(['third'])
    return { whileIdle, afterWrite: await topic.read() }
  },
  harm: { whileIdle: ['first'], afterWrite: ['first', 'second', 'third'] },
  harmless: { whileIdle: ['first', 'second'], afterWrite: ['first', 'second', 'third'] },
})

const cleanedBeforeCopied = defineScene({
  id: 'cleaned-before-copied',
  does:
    'While a broker is paused, a key is deleted and the cleaner removes its tombstone. The broker catches up, ' +
    'becomes leader, and serves the deleted value.',
  control: '`delete.retention.ms` is longer than the pause.',
  shape: THREE_BROKERS,
  async play(stage, isControl) {
    const compacted = { 'cleanup.policy': 'compact', 'segment.ms': 500, 'min.cleanable.dirty.ratio': 0 }
    const topic = await stage.topic({ ...compacted, 'delete.retention.ms': isControl ? 86_400_000 : 1_000 })
    const secretsAt = async (at: number) => (await topic.read(at)).filter(record => record.startsWith('secret='))
    await topic.produce(['secret=value'])
    must((await topic.state(1))?.isrNodes.length === 3, 'all replicas have the value')
    stage.cluster.server(1).signal('SIGSTOP')
    await topic.awaitLeader(2)
    await topic.produce(['secret='], { at: 2 })
    await stage.until('the cleaner', async () => {
      // The cleaner leaves the active segment alone, and only a write rolls it.
      await topic.produce(['filler=x'], { at: 2 })
      return (await secretsAt(2)).length === (isControl ? 1 : 0)
    })
    stage.cluster.server(1).signal('SIGCONT')
    await topic.elect()
    return (await secretsAt(1)).at(-1)
  },
  harm: 'secret=value',
  harmless: 'secret=',
})

async function quorumEpoch(stage: Stage): Promise<number> {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
  return stage.until('an active controller', async () => {
    const partition = (await stage.askController(3, 'DescribeQuorum', { topics })).topics[0]?.partitions[0]
    return partition?.errorCode === 0 && partition.leaderEpoch
  })
}

const RESIGNATIONS = 3

const lastLeader = defineScene({
  id: 'last-leader-outlives-replica',
  does:
    'The only replica is killed during a reassignment, the new one is elected uncleanly, and the reassignment is ' +
    'cancelled. When the killed broker starts, the controller resigns again and again, and the broker does not join.',
  control: 'The reassignment is not cancelled.',
  shape: THREE_BROKERS,
  spoils: 'scene',
  async play(stage, isControl) {
    const { cluster, network } = stage
    const topic = await stage.topic({ 'unclean.leader.election.enable': true }, [1])
    await topic.produce(['a'])
    network.cut((from, to) => from === 2 && to === 1)
    await topic.reassign([2])
    await cluster.server(1).stop('SIGKILL')
    await topic.awaitLeader(2)
    network.heal()
    if (!isControl) await topic.reassign(null)
    const hasJoined = async () => (await cluster.brokersKnownTo(3)).includes(1)
    await stage.until('broker 1 to be fenced', async () => !(await hasJoined()))
    const before = await quorumEpoch(stage)
    cluster.server(1).start()
    const keepsResigning = async () => (await quorumEpoch(stage)) >= before + RESIGNATIONS
    await stage.until('broker 1, or resignations', async () => (await hasJoined()) || keepsResigning())
    return {
      hasJoined: await hasJoined(),
      keepsResigning: await keepsResigning(),
      lacksDirectory: cluster.server(3).log.some(line => line.includes('PartitionRegistration.directory')),
    }
  },
  harm: { hasJoined: false, keepsResigning: true, lacksDirectory: true },
  harmless: { hasJoined: true, keepsResigning: false, lacksDirectory: false },
})

export const ABSENT_REPLICA_SCENES = [watermarkWaits, cleanedBeforeCopied, lastLeader]
