/** A scene in which the members of a KIP-848 group ask for another assignor. */
import { defineScene } from '../scene.ts'
import { mustSucceed } from '../stage/must.ts'
import { PATIENT_LEADERS } from '../stage/replicas.ts'
import type { Response } from '../stage/requests.ts'
import type { Stage } from '../stage/stage.ts'

const LEAVES = -1
const LEAVES_FOR_NOW = -2

async function describeGroup(stage: Stage) {
  return (await stage.ask(1, 'ConsumerGroupDescribe', { groupIds: [stage.name] })).groups[0]!
}

/** A member that takes each assignment at once. */
async function join(stage: Stage, topics: string[], instanceId: string | null, serverAssignor: string, name: string) {
  const fixed = { groupId: stage.name, memberId: name.padEnd(22, '-'), instanceId, serverAssignor }
  const request = { ...fixed, rebalanceTimeoutMs: 300_000, subscribedTopicNames: topics }
  let memberEpoch = 0
  let owned: NonNullable<Response<'ConsumerGroupHeartbeat'>['assignment']>['topicPartitions'] = []
  async function heartbeat(epoch = memberEpoch): Promise<void> {
    const topicPartitions = owned.map(({ topicId, partitions }) => ({ topicId, partitions: [...partitions] }))
    const send = () => stage.ask(1, 'ConsumerGroupHeartbeat', { ...request, memberEpoch: epoch, topicPartitions })
    const response = await stage.untilCoordinated(send)
    mustSucceed(`a heartbeat of ${name} (${response.errorMessage})`, response)
    memberEpoch = response.memberEpoch
    owned = response.assignment?.topicPartitions ?? owned
  }
  await heartbeat()
  return { heartbeat, leave: () => heartbeat(instanceId === null ? LEAVES : LEAVES_FOR_NOW) }
}

const assignorStays = defineScene({
  id: 'KAFKA-20434',
  does:
    'Two static members share two topics of one partition by `uniform`. Both restart with `range`, which would give ' +
    'both partitions to one of them. Each keeps its partition.',
  control: 'The members are not static.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    await stage.internalTopic('__consumer_offsets')
    const topics = [(await stage.topic()).name, (await stage.topic()).name]
    const start = (name: string, assignor: string) =>
      join(stage, topics, isControl ? null : name, assignor, `${name}-${assignor}`)
    const members = [await start('a', 'uniform'), await start('b', 'uniform')]
    const settle = () =>
      stage.until('a stable group', async () => {
        for (const member of members) await member.heartbeat()
        const group = await describeGroup(stage)
        const counts = group.members.map(({ assignment }) => assignment.topicPartitions.length)
        return group.groupState === 'Stable' && counts.toSorted()
      })
    const before = await settle()
    for (const [index, name] of ['a', 'b'].entries()) {
      await members[index]!.leave()
      members[index] = await start(name, 'range')
    }
    return { before, after: await settle() }
  },
  harm: { before: [1, 1], after: [1, 1] },
  harmless: { before: [1, 1], after: [0, 2] },
})

export const ASSIGNOR_SCENES = [assignorStays]
