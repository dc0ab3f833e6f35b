/** Scenes in which broker 1 moves a log to its other log directory. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { defineScene } from '../scene.ts'
import { must, mustSucceed } from '../stage/must.ts'
import { fence, fetcherOf, PATIENT_LEADERS } from '../stage/replicas.ts'
import type { Shape } from '../stage/shapes.ts'
import type { Stage } from '../stage/stage.ts'
import type { Topic } from '../stage/topic.ts'

/** A throttled move stays throttled for ten minutes, so a scene need not hurry. */
const TWO_DIRECTORIES: Shape = {
  brokers: [1, 2],
  controllers: [2],
  settings: { ...PATIENT_LEADERS.settings, 'alter.log.dirs.replication.quota.window.size.seconds': 60 },
}
const SECOND_DIRECTORY_ID = 'secondLogDirectoryAAAA'
const THROTTLE = 'replica.alter.log.dirs.io.max.bytes.per.second'

/** The first scene on a cluster formats the second directory, and restarts the broker. */
async function addDirectory({ cluster }: Stage): Promise<void> {
  const server = cluster.server(1)
  const second = `${server.data}-2`
  if (existsSync(second)) return
  const properties = readFileSync(join(server.data, 'meta.properties'), 'utf8')
  mkdirSync(second)
  writeFileSync(join(second, 'meta.properties'), properties.replace(/(?<=directory\.id=).*/, SECOND_DIRECTORY_ID))
  server.configure({ 'log.dirs': `${server.data},${second}` })
  await cluster.restart(1)
}

/** What each directory of broker 1 has of the topic. */
async function directories(stage: Stage, { name }: Topic) {
  const { results } = await stage.ask(1, 'DescribeLogDirs', { topics: [{ topic: name, partitions: [0] }] })
  return results.map(({ logDir, topics }) => ({ logDir, log: topics.find(each => each.name === name)?.partitions[0] }))
}

/** @returns the directory that the log moves to */
async function beginMove(stage: Stage, topic: Topic): Promise<string> {
  const path = (await directories(stage, topic)).find(({ log }) => log === undefined)!.logDir
  const dirs = [{ path, topics: [{ name: topic.name, partitions: [0] }] }]
  mustSucceed('AlterReplicaLogDirs', (await stage.ask(1, 'AlterReplicaLogDirs', { dirs })).results[0]?.partitions[0])
  return path
}

const logIn = async (stage: Stage, topic: Topic, path: string) =>
  (await directories(stage, topic)).find(({ logDir }) => logDir === path)?.log

const shorterCopy = defineScene({
  id: 'shorter-copy-replaces-log',
  does:
    "The controller agrees to the move of a partition's only replica, but its response is held up. The move is " +
    'throttled, a record is acknowledged, and the broker shuts down cleanly. After its start the record is gone.',
  control: 'The move is not throttled, so the copy has the record.',
  shape: TWO_DIRECTORIES,
  async play(stage, isControl) {
    await addDirectory(stage)
    const assignments = stage.network.watch({ api: 'AssignReplicasToDirs', from: 1 })
    const topic = await stage.topic({}, [1])
    await stage.until('the controller to know the first directory', () => assignments.length > 0)
    // Copying it uses up the quota of the whole window.
    await topic.produce([`large=${'x'.repeat(10_000)}`])
    const agreement = stage.network.holdResponses({ api: 'AssignReplicasToDirs', from: 1 })
    const path = await beginMove(stage, topic)
    await agreement.caught()
    if (!isControl) {
      stage.afterwards(() => stage.configure('broker', '', { [THROTTLE]: null }))
      await stage.configure('broker', '', { [THROTTLE]: 1 })
      await stage.awaitSettings(1, 'broker', '1', { [THROTTLE]: 1 })
    }
    await topic.produce(['acknowledged'])
    const lag = isControl ? 0 : 1
    await stage.until(`a copy that lags by ${lag}`, async () => (await logIn(stage, topic, path))?.offsetLag === lag)
    must((await logIn(stage, topic, path))?.isFutureKey === true, 'the copy has not replaced the log yet')
    await stage.cluster.restart(1)
    await topic.awaitLeader(1)
    return (await topic.read()).map(record => record.replace(/=.*/, ''))
  },
  harm: ['large'],
  harmless: ['large', 'acknowledged'],
})

const REJECTED_FETCHES = 10

const movedLog = defineScene({
  id: 'KAFKA-15608',
  does:
    "While a follower is fenced, all records are deleted and the leader's log moves to another directory. The " +
    'follower then gets `OFFSET_OUT_OF_RANGE` ten times, and joins the ISR only after the next write.',
  control: 'The log does not move.',
  shape: TWO_DIRECTORIES,
  async play(stage, isControl) {
    await addDirectory(stage)
    const topic = await stage.topic()
    await topic.produce(['deleted'])
    const unfence = await fence(stage, 2)
    await topic.deleteRecords(1)
    if (!isControl) {
      const path = await beginMove(stage, topic)
      await stage.until('the move', async () => (await logIn(stage, topic, path))?.isFutureKey === false)
    }
    await unfence()
    const rejected = stage.network.watch({
      api: 'Fetch',
      from: fetcherOf(2),
      response: ({ responses }) => responses[0]?.partitions[0]?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE,
    })
    const isInSync = async () => (await topic.state())?.isrNodes.length === 2
    await stage.until('the follower to join, or to fail', () => rejected.length >= REJECTED_FETCHES || isInSync())
    const joinsUnaided = await isInSync()
    await topic.produce(['next'])
    await topic.awaitIsr([1, 2])
    return { joinsUnaided }
  },
  harm: { joinsUnaided: false },
  harmless: { joinsUnaided: true },
})

export const LOG_MOVE_SCENES = [shorterCopy, movedLog]
