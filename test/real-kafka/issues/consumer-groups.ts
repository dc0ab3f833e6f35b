/** Scenes with Java consumers in a group, on a single broker: committed offsets, and static members. */
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { defineScene } from '../scene.ts'
import { outcomeOf } from '../stage/java-clients.ts'
import { must } from '../stage/must.ts'
import { ONE_BROKER } from '../stage/shapes.ts'
import type { Stage } from '../stage/stage.ts'
import type { Topic } from '../stage/topic.ts'

const numbered = (prefix: string, count: number) => Array.from({ length: count }, (_, n) => `${prefix} ${n}`)

async function topicWith(stage: Stage, records: number): Promise<Topic> {
  await stage.internalTopic('__consumer_offsets')
  const topic = await stage.topic()
  await topic.produce(numbered('old', records))
  return topic
}

async function awaitEmptyGroup(stage: Stage): Promise<void> {
  await stage.until('an empty group', async () => {
    const { groups } = await stage.ask(1, 'ListGroups', { statesFilter: ['Empty'] })
    return groups.some(group => group.groupId === stage.name)
  })
}

const lateCommit = defineScene({
  id: 'late-commit-wins',
  does:
    'A Java consumer commits offset 5, then 10. A copy of the first commit arrives last, and the committed offset ' +
    'is 5 again, with either group protocol.',
  control: 'The copy arrives between the two commits.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    async function committedWith(protocol: 'classic' | 'consumer'): Promise<number> {
      const topic = await topicWith(stage, 10)
      const member = await stage.member(topic, protocol)
      const late = stage.network.delay({ api: 'OffsetCommit', from: member })
      await member.take(5)
      await member.commit()
      if (isControl) await late.deliver()
      await member.take(5)
      await member.commit()
      must((await stage.committed(topic)) === 10, 'offset 10 is committed')
      if (!isControl) await late.deliver()
      await member.close()
      return stage.committed(topic)
    }
    return { classic: await committedWith('classic'), consumer: await committedWith('consumer') }
  },
  harm: { classic: 5, consumer: 5 },
  harmless: { classic: 10, consumer: 10 },
})

const formerMember = defineScene({
  id: 'former-member-commits',
  does:
    'A Java consumer exceeds `max.poll.interval.ms`. Another one commits offset 10 and leaves. The first then ' +
    'commits offset 5 explicitly, and the group accepts it.',
  control: 'The group has the classic protocol.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await topicWith(stage, 10)
    const protocol = isControl ? 'classic' : 'consumer'
    const heartbeats = isControl ? { 'heartbeat.interval.ms': 500 } : {}
    const former = await stage.member(topic, protocol, { 'max.poll.interval.ms': 4_000, ...heartbeats })
    await former.take(5)
    await awaitEmptyGroup(stage)
    const next = await stage.member(topic, protocol)
    await next.take(10)
    await next.commit()
    await next.close()
    await awaitEmptyGroup(stage)
    const commit = await outcomeOf(former.commit({ topic, offset: 5 }))
    return { commit, committed: await stage.committed(topic) }
  },
  harm: { commit: 'ok', committed: 5 },
  harmless: { commit: 'CommitFailedException', committed: 10 },
})

const offsetsByName = defineScene({
  id: 'offsets-by-name',
  does:
    'A classic Java consumer reads five records, and commits after the topic was deleted and created again. The ' +
    'next consumer of the group skips five records of the new topic.',
  control: 'It commits before the topic is deleted.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await topicWith(stage, 5)
    const member = await stage.member(topic, 'classic')
    // The removal of this offset shows when the coordinator has dealt with the deletion.
    await member.take(1)
    await member.commit()
    await member.take(4)
    if (isControl) await member.commit()
    await topic.delete()
    await stage.until('the offsets to be deleted', async () => (await stage.committed(topic)) === -1)
    await topic.create()
    await topic.produce(numbered('new', 7))
    if (!isControl) await member.commit()
    await member.close()
    return (await stage.member(topic, 'classic')).take(1)
  },
  harm: ['new 5'],
  harmless: ['new 0'],
})

const lockedOut = defineScene({
  id: 'static-member-locked-out',
  does: 'The response to the first heartbeat of a static Java consumer is lost. Its `poll` throws when it joins again.',
  control: 'The consumer has no `group.instance.id`.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await topicWith(stage, 1)
    const member = await stage.member(topic, 'consumer', isControl ? {} : { 'group.instance.id': 'a' })
    const lost = stage.network.loseResponses({
      api: 'ConsumerGroupHeartbeat',
      from: member,
      response: ({ errorCode }) => errorCode === ErrorCode.NONE,
    })
    const outcome = await outcomeOf(member.take(1))
    must(lost.length === 1, 'a response is lost')
    return outcome
  },
  harm: 'UnreleasedInstanceIdException',
  harmless: 'ok',
})

const lateJoin = defineScene({
  id: 'late-join-fences',
  does: "A copy of a static Java consumer's first `JoinGroup` request arrives after it has joined. Its commit fails.",
  control: 'The copy never arrives.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await topicWith(stage, 1)
    const member = await stage.member(topic, 'classic', { 'group.instance.id': 'a' })
    const late = stage.network.delay({ api: 'JoinGroup', from: member })
    await member.take(1)
    if (!isControl) await late.deliver()
    return outcomeOf(member.commit())
  },
  harm: 'FencedInstanceIdException',
  harmless: 'ok',
})

/** The epoch of a static member that has left, and is expected back. */
const LEFT_TEMPORARILY = -2

const fullGroup = defineScene({
  id: 'KAFKA-20601',
  does: 'One of two static Java consumers restarts in a group with `group.consumer.max.size=2`. Its `poll` throws.',
  control: 'The other consumer is not there.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await topicWith(stage, 1)
    const start = (instance: string) => stage.member(topic, 'consumer', { 'group.instance.id': instance })
    const members = async () =>
      (await stage.ask(1, 'ConsumerGroupDescribe', { groupIds: [stage.name] })).groups[0]!.members
    const first = await start('a')
    await first.take(1)
    if (!isControl) await (await start('b')).pollUntil('a full group', async () => (await members()).length === 2)
    await first.close()
    const hasLeft = async () => (await members()).some(member => member.memberEpoch === LEFT_TEMPORARILY)
    await stage.until('the member to leave', hasLeft)
    const again = await start('a')
    const isBack = async () => (await members()).some(each => each.clientId === again.clientId)
    return outcomeOf(again.pollUntil('the member to be back', isBack))
  },
  harm: 'GroupMaxSizeReachedException',
  harmless: 'ok',
})

export const CONSUMER_GROUP_SCENES = [lateCommit, formerMember, offsetsByName, lockedOut, lateJoin, fullGroup]
