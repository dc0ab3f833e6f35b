/** Tests that member ids do not repeat when a broker loads a partition twice in one epoch, as after a restart. */
import { expect, test } from 'vitest'
import { Coordinator, form, joinNew, settled } from './group-fixture.ts'

function reload({ groups, logs, env }: Coordinator): void {
  groups.onResignation(0, undefined)
  groups.onElection(0, logs.log(0).leaderEpoch)
  env.run(1)
}

test('a new member does not get the id of a member in the log', () => {
  const coordinator = new Coordinator()
  const { leader } = form(coordinator, 1)
  reload(coordinator)
  const { memberId } = joinNew(coordinator)
  const { members } = settled(coordinator.join({ memberId: leader }))
  expect(members!.map(member => member.memberId)).toEqual([leader, memberId])
})

test('a new member does not get an id that a client has and the log lacks', () => {
  const coordinator = new Coordinator()
  const { memberId } = settled(coordinator.join({}))
  reload(coordinator)
  expect(settled(coordinator.join({})).memberId).not.toBe(memberId)
})
