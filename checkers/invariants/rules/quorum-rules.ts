/**
 * What a member of the metadata quorum promises (KIP-595, KIP-996). It handles one event at a time and responds within
 * it, so its state at a response is the state in which it has decided.
 */
import { count } from '../../../src/base/text/words.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { faultsView } from './faults.ts'
import { quorumView } from './quorum-view.ts'
import type { Rule } from './rule-monitor.ts'

const votesByRules: Rule = {
  id: 'votes-by-rules',
  says:
    'A voter grants a vote only in its own epoch, to its one candidate, and for a log as complete as its own; a ' +
    'leader grants no pre-vote, and a voter without a leader refuses none for such a log',
  watch(watch, broke) {
    const quorum = watch.view(quorumView)
    watch.responded('Vote', ({ server, arrivedAt, request, response }) => {
      const asked = request.topics[0]?.partitions[0]
      const answer = response.topics[0]?.partitions[0]
      if (asked === undefined || answer?.errorCode !== ErrorCode.NONE) return
      const { replicaId, replicaEpoch, lastOffset, lastOffsetEpoch, preVote } = asked
      const { role, epoch, votedFor, since, previous, end, lastEpoch } = quorum.of(server)
      // A single voter wins an election of its own before it responds.
      if (role === 'leader' && since >= arrivedAt) return
      const isBehind = lastOffsetEpoch < lastEpoch || (lastOffsetEpoch === lastEpoch && lastOffset < end)
      // A repeated vote is granted without a look at the log, which may have grown.
      const isFirst = preVote || (role === 'unattached' && previous?.role === 'unattached' && previous.votedFor < 0)
      const isWrong = answer.voteGranted
        ? replicaEpoch !== epoch || (preVote ? role === 'leader' : votedFor !== replicaId) || (isFirst && isBehind)
        : preVote && lastEpoch >= 0 && !isBehind && role !== 'leader' && role !== 'follower'
      if (!isWrong) return
      const vote = preVote || votedFor < 0 ? '' : `, has voted for node ${votedFor},`
      broke(
        server,
        `${answer.voteGranted ? 'grants' : 'refuses'} node ${replicaId} a ${preVote ? 'pre-vote' : 'vote'} of epoch ` +
          `${replicaEpoch} for a log up to ${lastOffset} in epoch ${lastOffsetEpoch}, although it is ${role} ` +
          'in ' +
          `epoch ${epoch}${vote} and has a log up to ${end}${lastEpoch < 0 ? '' : ` in epoch ${lastEpoch}`}`,
      )
    })
  },
}

const needsMajority: Rule = {
  id: 'needs-majority',
  says: 'A node becomes candidate only by a majority of pre-votes, and leader only by a majority of votes',
  watch(watch, broke) {
    const quorum = watch.view(quorumView)
    const granted = watch.perProcess(() => new Set<string>())
    watch.delivered('Vote', ({ client, server, request, response }) => {
      const asked = request.topics[0]?.partitions[0]
      const { role, epoch } = quorum.of(client)
      if (response.topics[0]?.partitions[0]?.voteGranted !== true || asked?.replicaEpoch !== epoch) return
      if (role === (asked.preVote ? 'prospective' : 'candidate')) granted(client).add(server)
    })
    watch.on('raft-role', ({ role, epoch }, node) => {
      const votes = [...granted(node)].filter(voter => quorum.hasVoterOn(node, voter)).length
      granted(node).clear()
      const before = quorum.of(node).previous?.role
      // A candidate that restarts is a candidate again.
      if (role !== 'leader' && (role !== 'candidate' || before === undefined)) return
      if (before !== (role === 'leader' ? 'candidate' : 'prospective') || votes < quorum.othersNeeded(node))
        broke(
          node,
          `turns from ${before} to ${role} of quorum epoch ${epoch}, although ` +
            (votes < quorum.othersNeeded(node)
              ? `it has ${votes} votes of others and needs ${quorum.othersNeeded(node)}`
              : `it must first be ${role === 'leader' ? 'candidate' : 'prospective'}`),
        )
    })
  },
}

const commitsByMajority: Rule = {
  id: 'commits-by-majority',
  says: 'The quorum leader commits only what a majority has fetched, and only with a record of its own epoch',
  watch(watch, broke) {
    const quorum = watch.view(quorumView)
    const reigns = watch.perProcess(() => ({ start: 0, fetched: new Map<string, number>() }))
    watch.on('raft-role', ({ role }, node) => {
      if (role === 'leader') reigns(node).start = quorum.of(node).end
      else if (role !== 'candidate') reigns(node).fetched.clear()
    })
    watch.arrived('QuorumFetch', ({ server, request }) => {
      // The fetches of an observer count from when it becomes a voter.
      const id = quorum.senderOf(server, request)
      if (id === undefined) return
      const { fetched } = reigns(server)
      fetched.set(id, Math.max(fetched.get(id) ?? 0, request.topics[0]?.partitions[0]?.fetchOffset ?? 0))
    })
    watch.on('raft-high-watermark', ({ offset, asLeader, epoch }, node) => {
      if (!asLeader) return
      const { start, fetched } = reigns(node)
      let others = 0
      for (const [id, end] of fetched) if (end >= offset && quorum.isVoter(node, id)) others++
      if (offset <= start || others < quorum.othersNeeded(node))
        broke(
          node,
          `advances the high watermark of the metadata log to ${offset}, although ` +
            (offset <= start
              ? `that commits no record of its own epoch ${epoch}, which starts at offset ${start}`
              : `${count(others, 'other voter has', 'other voters have')} fetched that far and a majority needs ` +
                `${quorum.othersNeeded(node)}`),
        )
    })
  },
}

const servesAsLeader: Rule = {
  id: 'serves-as-leader',
  says:
    'Only the quorum leader serves fetches, only those of its epoch, and no node follows the leader of an' +
    ' old epoch',
  watch(watch, broke) {
    const quorum = watch.view(quorumView)
    watch.responded('QuorumFetch', ({ server, request, response }) => {
      if (response.responses[0]?.partitions[0]?.errorCode !== ErrorCode.NONE) return
      const asked = request.topics[0]?.partitions[0]?.currentLeaderEpoch
      const { role, epoch } = quorum.of(server)
      if (role !== 'leader' || asked !== epoch)
        broke(server, `serves a metadata fetch of epoch ${asked}, although it is ${role} in epoch ${epoch}`)
    })
    for (const api of ['BeginQuorumEpoch', 'EndQuorumEpoch'] as const)
      watch.responded(api, ({ server, arrivedAt, request, response }) => {
        const asked = request.topics[0]?.partitions[0]?.leaderEpoch ?? -1
        const { epoch, since } = quorum.of(server)
        if (response.topics[0]?.partitions[0]?.errorCode !== ErrorCode.NONE) return
        if (asked > epoch || (asked < epoch && since < arrivedAt))
          broke(server, `accepts ${api} of epoch ${asked}, although it stays in epoch ${epoch}`)
      })
  },
}

const flushesBeforeFetch: Rule = {
  id: 'flushes-before-fetch',
  says: 'A controller has every record on its disk that its fetches have reported, even after a power failure',
  watch(watch, broke) {
    const quorum = watch.view(quorumView)
    const faults = watch.view(faultsView)
    const reported = new Map<string, number>()
    /** Where the latest fetched batch begins. An earlier process may have left its log unflushed. */
    const fetchedFrom = watch.perProcess(() => ({ offset: Infinity }))
    watch.on(
      'raft-append',
      ({ baseOffset, asLeader }, node) => (fetchedFrom(node).offset = asLeader ? Infinity : baseOffset),
    )
    watch.sent('QuorumFetch', ({ client, request }) => {
      const offset = request.topics[0]?.partitions[0]?.fetchOffset ?? 0
      const { isVoter, end } = quorum.of(client)
      if (isVoter && offset > fetchedFrom(client).offset && offset === end) reported.set(client, offset)
    })
    for (const kind of ['raft-truncate', 'raft-snapshot-loaded'] as const)
      watch.on(kind, (_event, node) => {
        reported.delete(node)
        fetchedFrom(node).offset = Infinity
      })
    watch.on('process-started', ({ wiped }, node) => wiped && reported.delete(node))
    watch.on('raft-recovered', ({ endOffset }, node) => {
      const offset = reported.get(node) ?? 0
      reported.delete(node)
      if (endOffset < offset && !faults.mayHaveHarmedFilesOf(node))
        broke(
          node,
          `recovers the metadata log only up to offset ${endOffset}, although its fetch has reported it as ` +
            `flushed up to ${offset}`,
        )
    })
  },
}

export const QUORUM_RULES: readonly Rule[] = [
  votesByRules,
  needsMajority,
  commitsByMajority,
  servesAsLeader,
  flushesBeforeFetch,
]
