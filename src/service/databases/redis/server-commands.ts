/**
 * Handles the Redis commands about the server and the connection, such as INFO and CLIENT. Their real replies hold ids,
 * times and paths that differ between runs, so they are filtered or replaced.
 */
import { DATABASES } from './lua.ts'
import { shaOf } from './redis-process.ts'
import { bulk, type Command, error, integer, isError, itemsOf, list, OK, pairsOf, type Reply, textOf } from './resp.ts'
import { answer, compiled, type CommandTranslation, type TranslationContext } from './command-translation.ts'

/** What the harness tracks for each client connection. */
export interface ClientState {
  readonly id: number
  readonly peer: string
  name: string
  database: number
  isResp3: boolean
  /** Whether CLIENT TRACKING is on, so that the client may get invalidation messages. */
  isTracking: boolean
}

export interface ServerContext extends TranslationContext {
  readonly client: ClientState
  readonly appendfsync: string
  clients(): readonly ClientState[]
}

/** Lines of INFO that are the same in each run. */
const STEADY =
  /^(?:#|$|\w+_version|server_name|\w+_mode|arch_bits|(?:async_)?loading:|role|connected_slaves|maxmemory|cluster_enabled)/
const STEADY_SETTINGS = /^(?:maxmemory.*|maxclients|notify-keyspace-events|timeout|tcp-keepalive|cluster-enabled)$/

const textReply = ({ isResp3 }: TranslationContext, text: string): Reply =>
  isResp3 ? { type: '=', value: `txt:${text}` } : bulk(text)
const clientLine = ({ id, peer, name, database }: ClientState): string =>
  `id=${id} addr=${peer}:${40_000 + id} laddr=redis:6379 name=${name} age=0 idle=0 flags=N db=${database} user=default\n`
const changing = (send: Command, change: (reply: Reply) => Reply | void): CommandTranslation => ({
  send,
  reply: reply => (isError(reply) ? reply : (change(reply) ?? reply)),
})
const byText = (a: Reply, b: Reply): number => (textOf(a) < textOf(b) ? -1 : 1)
const sorting = (command: Command): CommandTranslation =>
  changing(command, reply => list(itemsOf(reply).toSorted(byText)))

/** The handlers, keyed by command names such as `client|id`. A handler returns undefined to refuse the command. */
export const SERVER_COMMANDS: Readonly<
  Record<string, (command: Command, context: ServerContext) => CommandTranslation | undefined>
> = {
  auth: () => answer(OK),
  hello(command, { client }) {
    const auth = command.findIndex((word, at) => at > 1 && /^auth$/i.test(word))
    const send = auth < 0 ? command : command.toSpliced(auth, 3)
    return changing(send, reply => {
      client.isResp3 = reply.type === '%'
      client.name = send[3] ?? client.name
      const items = itemsOf(reply)
      return list(items.with(items.findIndex(({ value }) => value === 'id') + 1, integer(client.id)), reply.type)
    })
  },
  select: (command, { client }) =>
    Number(command[1]) === DATABASES
      ? answer(error('ERR DB index is out of range'))
      : changing(command, () => void (client.database = Number(command[1]))),
  info: (command, context) =>
    changing(command, reply => {
      const lines = textOf(reply).replace(/^txt:/, '').split('\r\n')
      const steady = lines.flatMap(line =>
        line.startsWith('connected_clients:')
          ? `connected_clients:${context.clients().length}`
          : (/^(?:uptime_in_seconds|used_memory):/.exec(line)?.[0].concat('0') ?? (STEADY.test(line) ? line : [])),
      )
      return textReply(context, steady.join('\r\n'))
    }),
  'acl|whoami': () => answer(bulk('default')),
  'client|id': (_, { client }) => answer(integer(client.id)),
  'client|info': (_, context) => answer(textReply(context, clientLine(context.client))),
  'client|list': (_, context) => answer(textReply(context, context.clients().map(clientLine).join(''))),
  'client|setname': (command, { client }) => changing(command, () => void (client.name = command[2]!)),
  'client|tracking': (command, { client }) =>
    command.some(word => /^redirect$/i.test(word))
      ? undefined
      : changing(command, () => void (client.isTracking = /^on$/i.test(command[2]!))),
  'config|get': (command, { appendfsync }) =>
    changing(command, reply => {
      const own: Readonly<Record<string, string>> = { appendonly: 'yes', appendfsync, databases: String(DATABASES) }
      const pairs = pairsOf(itemsOf(reply)).toSorted(([a], [b]) => byText(a, b))
      const shown = pairs.flatMap(([name, value]) =>
        textOf(name) in own
          ? [name, bulk(own[textOf(name)]!)]
          : STEADY_SETTINGS.test(textOf(name))
            ? [name, value]
            : [],
      )
      return list(shown, reply.type)
    }),
  'config|set'(command, { keyspace }) {
    const name = command.length === 4 ? command[2]!.toLowerCase() : ''
    // A trial has no limit of memory, so no policy applies.
    if (name === 'maxmemory-policy') return answer(OK)
    return name === 'notify-keyspace-events' ? changing(command, () => void (keyspace.events = command[3]!)) : undefined
  },
  'pubsub|channels': sorting,
  'pubsub|shardchannels': sorting,
  'script|load'([, , script = ''], { process, scripts }) {
    const reply = compiled(process, script)
    if (isError(reply)) return answer(reply)
    scripts.set(shaOf(script), script)
    return answer(bulk(shaOf(script)))
  },
  'script|exists': (command, { scripts }) =>
    answer(list(command.slice(2).map(sha => integer(Number(scripts.has(sha.toLowerCase())))))),
  'script|flush': (_, { scripts }) => (scripts.clear(), answer(OK)),
}
