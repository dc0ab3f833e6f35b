/**
 * Lists the known bugs of Kafka's client libraries. A finding about exactly the partitions or records that such a bug
 * affected gets the status `known`, with the client's version and a link, because no change of the service fixes it.
 * Findings of users' own checks may have any cause, so they stay failures and only mention the bug.
 */
import type { Finding } from '../../../checkers/contract.ts'
import type { InstalledClient, SeenOfClients, Sight } from '../record/traffic-record.ts'
import { blockagesBehind, type StuckServices } from '../hosting/traffic/client-stalls.ts'
import type { KnownCause } from '../../../checkers/known-source.ts'

interface KnownFault {
  readonly sight: Sight
  /** What the client does. */
  readonly text: string
  readonly link: string
  /** The anomalies of the default check that this bug can cause. Their reports mention the bug. */
  readonly mayCause: readonly string[]
}

const PLATFORMATIC = 'https://github.com/platformatic/kafka'

const OF_LIBRDKAFKA: readonly KnownFault[] = [
  {
    sight: 'offsets not fetched again',
    text: "never fetches a partition if the group's coordinator has moved when librdkafka asks for its committed offset",
    link: 'https://github.com/confluentinc/librdkafka/issues/5586',
    mayCause: ['no-progress'],
  },
]

export const KNOWN_FAULTS: Readonly<Record<InstalledClient['name'], readonly KnownFault[]>> = {
  kafkajs: [
    {
      sight: 'silent connection',
      text: 'goes on sending on a connection that has gone silent, although its requests time out',
      link: 'https://github.com/tulios/kafkajs/pull/1783',
      mayCause: ['no-progress'],
    },
    {
      sight: 'overlapping aborts',
      text: 'returns records of an aborted transaction that overlaps with another aborted one',
      link: 'https://github.com/tulios/kafkajs/blob/v2.2.4/src/consumer/filterAbortedMessages.js',
      mayCause: ['handled-uncommitted'],
    },
    {
      sight: 'retry to another partition',
      text:
        'chooses a partition anew when it repeats a send, so a record without a key can be stored twice, and the ' +
        'next one taken for its repetition',
      link: 'https://github.com/tulios/kafkajs/blob/v2.2.4/src/producer/sendMessages.js',
      mayCause: ['handled-twice', 'never-handled'],
    },
  ],
  '@platformatic/kafka': [
    {
      sight: 'silent connection',
      text: 'goes on sending on a connection that has gone silent, although its requests time out',
      link: `${PLATFORMATIC}/pull/389`,
      mayCause: ['no-progress'],
    },
    {
      sight: 'two aborted transactions',
      text: 'returns records of an aborted transaction when one fetch holds two of them by the same producer',
      link: `${PLATFORMATIC}/blob/v1.35.0/src/clients/consumer/consumer.ts`,
      mayCause: ['handled-twice', 'handled-uncommitted'],
    },
    {
      sight: 'no abort marker',
      text: 'returns records of an aborted transaction when the fetch ends before its marker',
      link: `${PLATFORMATIC}/blob/v1.35.0/src/clients/consumer/consumer.ts`,
      mayCause: ['handled-uncommitted'],
    },
    {
      sight: 'abort marker',
      text: 'fails at the marker of an aborted transaction that began before the fetch',
      link: `${PLATFORMATIC}/issues/391`,
      mayCause: ['no-progress'],
    },
    {
      sight: 'join timed out',
      text:
        'gives up a JoinGroup after `requestTimeout`, by default 30 s, while the group may wait longer for a ' +
        'member that has crashed',
      link: `${PLATFORMATIC}/blob/v1.35.0/src/network/connection.ts`,
      mayCause: ['no-progress'],
    },
  ],
  '@confluentinc/kafka-javascript': OF_LIBRDKAFKA,
  'node-rdkafka': OF_LIBRDKAFKA,
}

interface SeenFault extends KnownFault {
  readonly program: string
  /** The name and version of the library. */
  readonly client: string
}

/** Attributes findings to the known bugs of clients that were seen in a trial. */
export class ClientBugs {
  private readonly seen: SeenOfClients
  private readonly faults: readonly SeenFault[]

  constructor(seen: SeenOfClients) {
    this.seen = seen
    const wasSeen = (program: string, sight: Sight): boolean =>
      seen.sights.get(program)?.has(sight) || seen.blockages.some(one => one.program === program && one.sight === sight)
    this.faults = [...new Set([...seen.sights.keys(), ...seen.installed.keys()])].flatMap(program =>
      (seen.installed.get(program) ?? []).flatMap(({ name, version }) =>
        KNOWN_FAULTS[name].flatMap(fault =>
          wasSeen(program, fault.sight) ? [{ ...fault, program, client: `${name} ${version}` }] : [],
        ),
      ),
    )
  }

  /**
   * Attributes a lack of progress to client bugs. A silent connection is only `suspected`: the finding stays a failure
   * until another run without that cause confirms the suspicion.
   */
  ofStall(finding: Finding, stall: StuckServices): Finding {
    const behind = blockagesBehind(
      stall,
      this.seen.blockages.flatMap(blockage => {
        const fault = this.faults.find(({ program, sight }) => program === blockage.program && sight === blockage.sight)
        return fault === undefined ? [] : [{ ...blockage, fault }]
      }),
    )
    if (behind === undefined) return this.mention(finding)
    const silent = behind.filter(one => one.sight === 'silent connection')
    if (silent.length === 0) return asKnown(finding, behind[0]!.fault)
    const { fault } = silent[0]!
    const suspected = { known: knownOf(fault), connections: silent.map(({ connection }) => connection) }
    return { ...naming(finding, fault), suspected }
  }

  /** Attributes the finding that the record with this id was handled twice. */
  ofRepetition(finding: Finding, id: number): Finding {
    const fault = this.faults.find(
      ({ program, sight }) => sight === 'two aborted transactions' && this.seen.abortedIds.get(program)?.has(id),
    )
    return fault === undefined ? this.mention(finding) : asKnown(finding, fault)
  }

  /** Adds to any other finding of the default check the client bug that may have caused it. */
  mention(finding: Finding): Finding {
    return naming(
      finding,
      this.faults.find(({ mayCause }) => mayCause.includes(finding.anomaly)),
    )
  }

  /** A finding of a user's own check may have any cause, whatever its name. */
  ofOwnCheck(finding: Finding): Finding {
    return naming(finding, this.faults[0])
  }
}

function naming(finding: Finding, fault: SeenFault | undefined): Finding {
  if (fault === undefined) return finding
  const { client, text, link } = fault
  const contradiction = `${finding.contradiction} A known fault of ${client} fired in this trial: it ${text} (${link}).`
  return { ...finding, contradiction, clientBug: client }
}

const knownOf = ({ client, link }: SeenFault): KnownCause => ({ source: 'client', fix: client, link })

const asKnown = (finding: Finding, fault: SeenFault): Finding => ({
  ...naming(finding, fault),
  status: 'known',
  known: knownOf(fault),
})
