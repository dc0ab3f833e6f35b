/** Decodes the commands and replies of a service's Redis connection into text for the report of a failure. */
import { isText, textOfBytes } from '../../definition/feeds/encoded-ids.ts'
import type { BeginStatement, Outcome, Transcript } from '../stores/engine.ts'
import { patternOfKey } from './key-effects.ts'
import { shaOf } from './redis-process.ts'
import * as resp from './resp.ts'
import type { Command, Reply } from './resp.ts'
import { isSubscribing } from './subscriptions.ts'
import { shortened } from '../../../base/text/shortened.ts'

const SHOWN_SHA = 8
const MAX_SCRIPT_WORD = 120
const CHATTER = /^(?:auth|hello|ping|info|client|select|quit|reset|script|config|command|echo|readonly|unwatch)$/i
/** Lists the commands that only read. The decoder has no server to ask for their flags. */
const READS =
  /^(?:m?get|getrange|getbit|exists|type|p?ttl|p?expiretime|keys|[shz]?scan|time|watch|dbsize|strlen|bitcount|pfcount|eval\w*_ro|h(?:m?get|getall|exists|keys|vals|len|rand\w+)|l(?:range|len|index|pos)|s(?:m?ismember|members|card|inter|union|diff|rand\w+)|z(?:(?:rev)?ran(?:k|ge(?:by\w+)?)|m?score|card|count)|x(?:(?:rev)?range|len|read|pending|info))$/i
/** For these commands, a reply of 0 or nil means that nothing has changed. */
const CONDITIONAL = /^(?:set|m?setnx|hsetnx|sadd|[szh]rem|[hx]del|del|unlink|p?expire(?:at)?|b?[lr]pop|bzpop\w+)$/i

const MARKS = /(?<![a-z])(?:lock|claim|seen|lease|mutex|inbox)|dedup|idempot|processed|processing|handled|in-?flight/i

/** Whether the command only manages the connection, and does no work on a record. */
export const isChatter = ([name]: Command): boolean => CHATTER.test(name!)

function wordText(word: string): string {
  const bytes = resp.toBytes(word)
  const text = isText(bytes) ? bytes.toString() : textOfBytes(bytes).replace(/[^\x20-\x7e]+/g, '·')
  return /^\S+$/.test(text) ? text : `'${text}'`
}

export function commandText([name = '', ...args]: Command): string {
  const upper = name.toUpperCase()
  if (!upper.startsWith('EVAL') || args.length < 2) return [upper, ...args.map(wordText)].join(' ')
  // Show only two keys. Libraries pass a dozen, which would push the record's id out of the shortened text.
  const [script = '', count, ...rest] = args
  const keys = rest.slice(0, Number(count))
  const values = rest.slice(Number(count))
  const sha = (upper.startsWith('EVALSHA') ? script : shaOf(script)).slice(0, SHOWN_SHA)
  const shown = [...keys.slice(0, 2), ...(keys.length > 2 ? ['...'] : []), ...values].map(wordText)
  const cut = (word: string): string => (/\d{7}/.test(word) ? word : shortened(word, MAX_SCRIPT_WORD))
  return [upper.replace('SHA', ''), sha, ...shown.map(cut)].join(' ')
}

export function replyText(reply: Reply): string {
  const plain = resp.plainOf(reply)
  return plain === null ? 'nil' : typeof plain === 'object' ? JSON.stringify(plain) : String(plain)
}

function outcomeOf(command: Command, reply: Reply): Outcome {
  const [name = ''] = command
  const text = replyText(reply)
  if (resp.isError(reply)) {
    const [code = '', ...words] = text.split(' ')
    // NOSCRIPT is no failure: the client library responds by sending the script's source.
    if (code === 'NOSCRIPT') return { result: code, rows: 0, isUnchanged: true }
    return { result: '', rows: 0, error: { code, message: words.join(' ') } }
  }
  if (/^exec$/i.test(name)) return { result: reply.value === null ? 'nil' : `COMMIT ${text}`, rows: 0 }
  const isNothing = reply.value === null || text === '0' || text === '[]'
  const isUnchanged = isNothing && CONDITIONAL.test(name) && !command.slice(3).some(word => /^get$/i.test(word))
  return { result: text, rows: Number(!isNothing), isUnchanged, isOpen: text === 'QUEUED' || /^multi$/i.test(name) }
}

/** Returns the sink that a command writes, such as `key claim:*` for `claim:1000007`, or null for a read. */
function placeOf([name = '', ...args]: Command): string | null {
  if (READS.test(name) || /^(?:multi|exec|discard)$/i.test(name)) return null
  if (/^s?publish$/i.test(name)) return `channel ${patternOfKey(args[0] ?? '')}`
  return `key ${patternOfKey(args[/^eval/i.test(name) ? 2 : 0] ?? '')}`
}

/** Whether the command looks like a lock or a deduplication marker, by its NX option or the name of its key. */
const isClaim = ([name = '', ...args]: Command): boolean =>
  /setnx$/i.test(name) ||
  (/^set$/i.test(name) && args.slice(2).some(word => /^nx$/i.test(word))) ||
  MARKS.test(args[/^eval/i.test(name) ? 2 : 0] ?? '')

export function followRedis(begin: BeginStatement): Transcript {
  const running: (((reply: Reply) => void) | undefined)[] = []
  /** In RESP2 a subscriber's messages look like replies, and it sends nothing else that matters. */
  let isResp3 = false
  let isSubscriber = false
  return {
    sizeOfRequest: resp.sizeOfCommand,
    sizeOfResponse: resp.endOfReply,
    request(bytes) {
      const command = resp.parseCommand(bytes)
      const name = command[0]?.toLowerCase()
      if (name === 'hello') isResp3 = command[1] === '3'
      if (name === undefined || isSubscriber) return
      if (isSubscribing(name)) return void (isSubscriber = !isResp3)
      const end = isChatter(command) ? undefined : begin(commandText(command), placeOf(command), isClaim(command))
      running.push(end && (reply => end(outcomeOf(command, reply))))
    },
    response(bytes) {
      const reply = resp.parseReply(bytes)
      if (reply.type !== '>') running.shift()?.(reply)
    },
  }
}
