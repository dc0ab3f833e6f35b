/** The metadata quorum: elections among its voters, its log and its snapshots. */
import type { QuorumObservation } from '../../../src/simulator/api/observations/quorum.ts'
import type { Names } from './event-words.ts'
import { type Described, label, offsets, type WordsFor } from './phrases.ts'

type Of<K extends QuorumObservation['kind']> = Extract<QuorumObservation, { readonly kind: K }>

export const QUORUM_WORDS: WordsFor<QuorumObservation> = {
  'raft-role': role,
  'raft-append': ({ baseOffset, lastOffset, epoch, asLeader }) => ({
    kind: 'quorum',
    weight: 0,
    text: `${asLeader ? 'appends' : 'copies'} ${offsets(baseOffset, lastOffset)} of the metadata log in epoch ${epoch}`,
    label: label(`metadata ${offsets(baseOffset, lastOffset)}`, 'metadata records'),
  }),
  'raft-truncate': ({ endOffset, previousEnd }) => ({
    kind: 'quorum',
    weight: endOffset < previousEnd ? 2 : 0,
    text: `truncates its metadata log from ${previousEnd} to ${endOffset}, because its leader's log diverges there`,
    label: label(`metadata ${previousEnd} → ${endOffset}`, 'truncates metadata'),
  }),
  'raft-high-watermark': ({ offset }) => ({
    kind: 'quorum',
    weight: 0,
    text: `knows the metadata log up to ${offset} as committed`,
    label: label(`metadata committed ${offset}`, 'metadata is committed'),
  }),
  'raft-recovered': ({ endOffset }) => ({
    kind: 'quorum',
    weight: 0,
    text: endOffset === 0 ? 'begins with an empty metadata log' : `finds its metadata log up to ${endOffset} on disk`,
    label: label(`metadata up to ${endOffset}`, 'loads metadata'),
  }),
  'raft-snapshot': ({ endOffset }) => ({
    kind: 'quorum',
    weight: 0,
    text: `writes a snapshot of the metadata before offset ${endOffset}`,
    label: label(`snapshot at ${endOffset}`, 'writes a snapshot'),
  }),
  'raft-snapshot-loaded': ({ endOffset, previousEnd }) => ({
    kind: 'quorum',
    weight: 1,
    text:
      `replaces its metadata log, which ended at ${previousEnd}, by its leader's snapshot of everything before ` +
      `offset ${endOffset}`,
    label: label(`loads snapshot ${endOffset}`, 'loads a snapshot'),
  }),
  'raft-log-start': ({ offset }) => ({
    kind: 'quorum',
    weight: 0,
    text: `deletes its metadata log before offset ${offset}, which a snapshot covers`,
    label: label(`metadata from ${offset} on`, 'deletes old metadata'),
  }),
  'raft-voters': ({ voters, previous }, names) => ({
    kind: 'quorum',
    weight: 2,
    text:
      `changes the voters of the metadata quorum from ${voterHosts(previous, names)} to ` +
      `${voterHosts(voters, names)}`,
    label: label(`quorum of ${voters.length} voters`, 'changes the voters'),
  }),
  'raft-epochs-lost': ({ startOffset, endOffset }) => ({
    kind: 'quorum',
    weight: 2,
    text:
      `has ${offsets(startOffset, endOffset - 1)} in its metadata log after a truncation, but no leader epoch for ` +
      'them, and stops',
    label: 'forgets metadata epochs',
  }),
}

function role({ role: name, epoch, leaderId, votedFor, isVoter }: Of<'raft-role'>, names: Names): Described {
  const leader = leaderId < 0 ? 'an unknown leader' : names.host(leaderId)
  switch (name) {
    case 'leader':
      return {
        kind: 'quorum',
        weight: epoch <= 1 ? 1 : 2,
        text: `wins the election of the metadata quorum in epoch ${epoch}`,
        label: label(`leads quorum, epoch ${epoch}`, 'leads the quorum'),
      }
    case 'candidate':
    case 'prospective':
      return {
        kind: 'quorum',
        weight: 1,
        text:
          name === 'candidate'
            ? `asks for votes to lead the metadata quorum in epoch ${epoch}`
            : `asks whether it would be elected as leader of the metadata quorum after epoch ${epoch}`,
        label: name === 'candidate' ? 'asks for votes' : 'asks for pre-votes',
      }
    case 'resigned':
      return {
        kind: 'quorum',
        weight: 2,
        text: `gives up leading the metadata quorum in epoch ${epoch}`,
        label: 'resigns from quorum',
      }
    case 'follower':
      return {
        kind: 'quorum',
        weight: 0,
        text: `follows ${leader} in the metadata quorum, epoch ${epoch}${isVoter ? '' : ', as an observer'}`,
        label: label(`follows ${leader}`, 'follows quorum leader'),
      }
    case 'unattached':
      return {
        kind: 'quorum',
        weight: 0,
        text:
          `knows no leader of the metadata quorum in epoch ` +
          `${epoch}${votedFor < 0 ? '' : `, and votes for ${names.host(votedFor)}`}`,
        label: votedFor < 0 ? 'no quorum leader known' : label(`votes for ${names.host(votedFor)}`, 'votes'),
      }
  }
}

/** Voters are written as `id-directory`. */
function voterHosts(voters: readonly string[], names: Names): string {
  return voters.map(voter => names.host(Number.parseInt(voter, 10))).join(', ') || 'none'
}
