/** Why the nemesis skips a fault. A reason has no code, so tests name it by this table, which has each text once. */
export const SKIPPED = {
  budget: 'beyond the survivability budget',
  voterDisk: 'a quorum voter keeps its disk',
  brokerDisk: 'a broker keeps its disk',
  nothingStored: 'nothing is stored there yet',
  oneLogDirectory: 'it has no second log directory',
  notInSync: 'it is not an in-sync follower',
  noFollower: 'it has no in-sync follower',
  leadsNone: 'it leads no such partition',
  noPath: 'no such path now',
  noTarget: 'no such target now',
  noVoter: 'no such voter now',
  tooFewVoters: 'too few voters to do without one',
  votersFixed: 'the voters are configured, or being changed',
} as const
