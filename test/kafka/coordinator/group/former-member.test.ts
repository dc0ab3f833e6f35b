/** Tests the known issue former-member-commits in each form that a group without members can have. */
import { describe, expect, test } from 'vitest'
import type { KnownIssueId } from '../../../../src/catalogue/known-issues/known-issues.ts'
import { deleteGroups } from '../../../../src/kafka/coordinator/group/offsets/remove.ts'
import { joined, setUp } from './consumer-fixture.ts'
import type { Coordinator } from './group-fixture.ts'

function leave(coordinator: Coordinator): void {
  expect(joined(coordinator, 'former').send({ memberEpoch: -1 })).toBe('NONE')
}

function leaveAndDelete(coordinator: Coordinator): void {
  leave(coordinator)
  coordinator.groups.write('g', 'delete', scope => deleteGroups(scope, ['g']))
  coordinator.env.run(1)
  expect(coordinator.state.consumerGroup('g')).toBeUndefined()
}

function becomeSimpleGroup(coordinator: Coordinator): void {
  leaveAndDelete(coordinator)
  expect(coordinator.commit(1)).toBe('NONE')
}

describe.each([
  ['is empty', leave],
  ['was deleted', leaveAndDelete],
  ['was deleted and is a simple group now', becomeSimpleGroup],
])('a commit without an epoch, if the group %s,', (_, prepare) => {
  function commit(memberId: string, fixes: readonly KnownIssueId[]) {
    const coordinator = setUp({ fixes })
    prepare(coordinator)
    return {
      error: coordinator.commit(7, { memberId }),
      isStored: coordinator.fetch() === 7,
      observed: coordinator.env.observed('former-member-commit-taken').length,
    }
  }

  test('is accepted from a former member, and observed', () => {
    expect(commit('former', [])).toEqual({ error: 'NONE', isStored: true, observed: 1 })
  })

  test('is refused from a former member with the fix', () => {
    const refused = { error: 'UNKNOWN_MEMBER_ID', isStored: false, observed: 0 }
    expect(commit('former', ['former-member-commits'])).toEqual(refused)
  })

  test('is accepted from an admin client, with or without the fix', () => {
    const accepted = { error: 'NONE', isStored: true, observed: 0 }
    expect([commit('', []), commit('', ['former-member-commits'])]).toEqual([accepted, accepted])
  })
})
