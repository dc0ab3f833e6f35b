/** The connections over which servers exchange votes (QuorumCnxManager). Only the newest vote for a server waits. */
import type { Micros } from '../../../../base/time.ts'
import type { ServerSpec } from '../../../../config/cluster.ts'
import { ZOOKEEPER_ELECTION_PORT } from '../../../../config/zookeeper.ts'
import type { Connection } from '../../../../simulator/api/network.ts'
import { ZkKey } from '../../../protocol/zookeeper/keys.ts'
import { sendRequest, type Vote } from '../../../protocol/zookeeper/messages.ts'
import { type Peer, ticksUs } from './peer.ts'

interface Link {
  readonly server: ServerSpec
  /** The one that was opened or heard last. Two servers that connect to each other at once read from both. */
  connection: Connection | undefined
  waiting: Vote | undefined
  /** Since when votes have been sent without one coming back. */
  unansweredSince: Micros | undefined
}

export class VoteLinks {
  private readonly peer: Peer
  private readonly links: readonly Link[]
  private readonly receive: (from: number, vote: Vote) => void

  constructor(peer: Peer, receive: (from: number, vote: Vote) => void) {
    this.peer = peer
    this.receive = receive
    this.links = peer.servers
      .filter(({ nodeId }) => nodeId !== peer.id)
      .map(server => ({ server, connection: undefined, waiting: undefined, unansweredSince: undefined }))
    peer.env.network.listen(ZOOKEEPER_ELECTION_PORT, connection => {
      const link = this.links.find(({ server }) => server.host === connection.peer)
      if (link === undefined) connection.close()
      else this.attach(link, connection)
    })
  }

  sendToAll(vote: Vote): void {
    const { env, settings } = this.peer
    const now = env.now()
    for (const link of this.links) {
      // The other machine may have lost power, which nothing tells this end.
      if (now - (link.unansweredSince ??= now) > ticksUs(this.peer, settings.syncLimit)) {
        link.connection?.close()
        link.connection = undefined
        link.unansweredSince = now
      }
      this.transmit(link, vote)
    }
  }

  send(to: number, vote: Vote): void {
    this.transmit(
      this.links.find(({ server }) => server.nodeId === to)!,
      vote,
    )
  }

  private transmit(link: Link, vote: Vote): void {
    link.waiting = vote
    if (link.connection !== undefined) return this.flush(link)
    const connection = this.peer.env.network.connect(link.server.host, ZOOKEEPER_ELECTION_PORT)
    connection.onOpen = () => this.flush(link)
    this.attach(link, connection)
  }

  private flush(link: Link): void {
    if (link.waiting === undefined || link.connection?.isOpen !== true) return
    sendRequest(link.connection, ZkKey.ZabVote, link.waiting)
    link.waiting = undefined
  }

  private attach(link: Link, connection: Connection): void {
    link.connection = connection
    connection.onFrame = ({ body }) => {
      link.connection = connection
      link.unansweredSince = undefined
      this.receive(link.server.nodeId, body as Vote)
    }
    connection.onClose = () => {
      if (link.connection === connection) link.connection = undefined
    }
    this.flush(link)
  }
}
