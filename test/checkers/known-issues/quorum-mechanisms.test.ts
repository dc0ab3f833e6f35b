/** Tests the detection of mechanisms of the metadata quorum, with similar events that must not be detected. */
import { expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ledIn, Recorded } from './recorded-mechanisms.ts'

const enters = (role: 'leader' | 'unattached', epoch: number, isVoter: boolean): Observation => ({
  kind: 'raft-role',
  role,
  epoch,
  leaderId: role === 'leader' ? 102 : -1,
  votedFor: -1,
  isVoter,
})
const commits: Observation = { kind: 'raft-high-watermark', offset: 9, epoch: 2, asLeader: true }
const behind = (epoch: number, isVoter: boolean): Recorded =>
  new Recorded()
    .see(ledIn(0))
    .see(enters('leader', 2, true), 'controller-102')
    .see(enters('unattached', epoch, isVoter), 'node-1')

function issues(recorded: Recorded, anomaly = 'no-progress'): readonly string[] {
  return recorded.harmfulIssues({ anomaly })
}

it('observer-ahead-of-leader explains missing progress until a later leader is elected', () => {
  const recorded = behind(3, false).see(commits, 'controller-102')
  expect(issues(recorded)).toEqual(['observer-ahead-of-leader'])
  expect(issues(recorded, 'lost-write')).toEqual([])
  expect(issues(recorded.see(enters('leader', 4, true), 'controller-102'))).toEqual([])
})

it('observer-ahead-of-leader needs an observer in a later epoch, and a leader that still commits', () => {
  expect(issues(behind(3, false))).toEqual([])
  expect(issues(behind(2, false).see(commits, 'controller-102'))).toEqual([])
  expect(issues(behind(3, true).see(commits, 'controller-102'))).toEqual([])
})
