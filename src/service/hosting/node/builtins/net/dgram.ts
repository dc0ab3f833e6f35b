/**
 * Replaces `node:dgram` for a simulated service, so that clients such as StatsD and syslog work. Datagrams are
 * discarded, as if nobody listened. None ever arrives, so binding to a fixed port is refused.
 */
import { EventEmitter } from 'node:events'
import type { Incarnation } from '../../incarnation.ts'
import { refuse } from '../refuse.ts'
import { withCode } from '../../../../../simulator/api/node/validate.ts'

type Given = readonly unknown[]
type Piece = string | Uint8Array

const PORT = 49_151

export function dgramOf(incarnation: Incarnation): object {
  class Socket extends EventEmitter {
    send(data: Piece | readonly Piece[], ...rest: Given): void {
      const done = rest.at(-1)
      const isPart = typeof rest[0] === 'number' && typeof rest[1] === 'number'
      const bytes = isPart ? rest[1] : [data].flat().reduce((sum, piece) => sum + Buffer.byteLength(piece), 0)
      if (typeof done === 'function') incarnation.later(() => void done(null, bytes))
    }

    bind(...given: Given): this {
      const port = typeof given[0] === 'object' ? (given[0] as { readonly port?: number } | null)?.port : given[0]
      if (Number(port) > 0) refuse(incarnation, `node:dgram (a socket that receives at port ${Number(port)})`)
      return this.emitLater('listening', given)
    }

    connect(...given: Given): void {
      this.emitLater('connect', given)
    }

    close(...given: Given): this {
      return this.emitLater('close', given)
    }

    address(): object {
      return { address: '0.0.0.0', family: 'IPv4', port: PORT }
    }

    ref(): this {
      return this
    }

    unref(): this {
      return this
    }

    disconnect(): void {}
    setBroadcast(): void {}
    setSendBufferSize(): void {}
    setTTL(): void {}

    private emitLater(event: string, given: Given): this {
      const listener = given.at(-1)
      if (typeof listener === 'function') this.once(event, listener as () => void)
      incarnation.later(() => void this.emit(event))
      return this
    }
  }
  const createSocket = (given: string | { readonly type?: string } | undefined): Socket => {
    const type = typeof given === 'string' ? given : given?.type
    if (type === 'udp4' || type === 'udp6') return new Socket()
    throw withCode('ERR_SOCKET_BAD_TYPE', new TypeError('Bad socket type specified. Valid types are: udp4, udp6'))
  }
  return { Socket, createSocket }
}
