/** Broker settings by the names that Kafka gives them. */
import { describe, expect, it } from 'vitest'
import { DEFAULT_SERVER_CONFIG, type ServerConfig } from '../../../src/config/cluster.ts'
import { SERVER_SETTINGS, withSetting } from '../../../src/config/settings/server-settings.ts'

/** Kafka's defaults, as its documentation lists them. */
const DEFAULTS: Readonly<Record<string, string>> = {
  'controller.quorum.election.timeout.ms': '1000',
  'leader.imbalance.check.interval.seconds': '300',
  'log.cleaner.dedupe.buffer.size': '134217728',
  'log.cleaner.min.cleanable.ratio': '0.5',
  'log.retention.hours': '168',
  'log.roll.hours': '168',
  'log.segment.bytes': '1073741824',
  'message.max.bytes': '1048588',
  'offsets.commit.timeout.ms': '5000',
  'offsets.retention.minutes': '10080',
  'replica.selector.class': '',
  'transaction.state.log.min.isr': '2',
  'unclean.leader.election.enable': 'false',
}

describe('withSetting', () => {
  it('reads the defaults of Kafka as our defaults', () => {
    for (const [name, text] of Object.entries(DEFAULTS)) {
      const [[field, value]] = Object.entries(withSetting({}, name, text)) as [[keyof ServerConfig, unknown]]
      expect([name, value]).toEqual([name, DEFAULT_SERVER_CONFIG[field]])
    }
  })

  it('knows the settings of share groups, log directories and features', () => {
    const given = {
      'group.share.max.size': '7',
      'log.dirs': '/a,/b',
      'transaction.version': '1',
      'log.retention.ms': '-1',
    }
    expect(Object.entries(given).reduce((server, [name, text]) => withSetting(server, name, text), {})).toEqual({
      share: { groupShareMaxSize: 7 },
      logDirs: 2,
      transactionVersion: 1,
      logRetentionMs: -1,
    })
  })

  it('refuses what Kafka refuses, and suggests a name', () => {
    expect(() => withSetting({}, 'min.insync.replica', '2')).toThrow(
      "there is no broker setting 'min.insync.replica' here",
    )
    expect(() => withSetting({}, 'num.partitions', '0')).toThrow("num.partitions cannot be '0'")
    expect(() => withSetting({}, 'num.partitions', 'many')).toThrow("num.partitions cannot be 'many'")
    expect(() => withSetting({}, 'controlled.shutdown.enable', '1')).toThrow("controlled.shutdown.enable cannot be '1'")
  })

  it('has only names of Kafka', () => {
    expect(SERVER_SETTINGS.filter(name => !/^[a-z]+(\.[a-z]+)+$/.test(name))).toEqual([])
    expect(SERVER_SETTINGS).toContain('auto.create.topics.enable')
    expect(SERVER_SETTINGS).not.toContain('exact.responses')
  })
})
