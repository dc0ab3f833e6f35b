/** Tests `trial explain`: it describes every anomaly of the catalogue in the same four parts, and known issues. */
import { describe, expect, it } from 'vitest'
import { SCENES } from '../real-kafka/index.ts'
import { ANOMALIES } from '../../checkers/anomalies.ts'
import { explainName } from '../../src/cli/commands/explain.ts'
import { KNOWN_ISSUES } from '../../src/catalogue/known-issues/known-issues.ts'

describe('an explanation', () => {
  it.each(ANOMALIES.map(one => [one.id, one] as const))('of %s has its four parts', (id, anomaly) => {
    const text = explainName(id).join('\n')
    const parts =
      /^([\w-]+): (.+) \(found by [\w-]+\)\n(?:Elle calls it [^\n]+\n)?\n([^\n]+)\n\n((?:It breaks|Nothing forbids|No configuration|The weakest consistency models)[^\n]*(?:\n {2}https:\/\/\S+)?)\n\nFor example:\n((?: {2}[^\n]*\n){1,6})\nPossible false alarms: ([^\n]+)$/.exec(
        text,
      )
    expect(parts, text).not.toBeNull()
    const [, name, title, definition, promise, , falseAlarm] = parts!
    expect([name, title, definition, falseAlarm]).toEqual([id, anomaly.title, anomaly.definition, anomaly.falseAlarm])
    expect(definition!.length).toBeGreaterThan(30)
    expect(falseAlarm!.length).toBeGreaterThan(15)
    // An anomaly that breaks a guarantee needs a link to the guarantee. An anomaly that no configuration allows needs
    // none.
    if (anomaly.forbiddenBy !== 'never' && anomaly.id !== 'broker-assertion') expect(promise).toMatch(/https:\/\//)
    expect(promise).not.toContain('undefined')
  })

  it('of Kafka anomalies and of data types names the guarantee', () => {
    expect(explainName('lost-write').join('\n')).toContain('It breaks: A record acknowledged with acks=all is not lost')
    expect(explainName('wrong-total').join('\n')).toContain('It breaks: Snapshot isolation')
    expect(explainName('G0').join('\n')).toContain('The weakest consistency models that forbid it: ')
    expect(explainName('recovered-message').join('\n')).toContain('Nothing forbids it')
  })
})

describe('the explanation of a known issue', () => {
  it('has the command, the steps and the control of a scene only if there is one', () => {
    const withCommand = KNOWN_ISSUES.filter(({ id }) => explainName(id).join().includes(`npm run reproduce -- ${id}`))
    expect(new Set(withCommand.map(({ id }) => id)), 'run `npm run docs`').toEqual(new Set(SCENES.map(({ id }) => id)))
    for (const { id, does, control } of SCENES)
      for (const text of [does, control]) expect(explainName(id).join()).toContain(text)
  })

  it.each([
    ['KAFKA-5494-snapshot', { '4.3.1': 'seen', '4.4.0': 'seen' }],
    ['KAFKA-20742', { '4.3.1': 'seen', '4.4.0': 'not seen' }],
    ['last-replica-standing', { any: 'not tried' }],
  ])('gives the result of %s for each release', (id, expected) => {
    const line = explainName(id).find(text => text.startsWith('Real Kafka:'))!
    const results = [...line.matchAll(/(not seen|not tried|seen) on (any|[\d.]+\d)/g)]
    expect(Object.fromEntries(results.map(([, result, release]) => [release, result]))).toEqual(expected)
  })

  it('links to what upstream knows, or says what was searched', () => {
    for (const { id, upstream } of KNOWN_ISSUES) {
      const line = explainName(id).find(text => text.startsWith('Upstream:'))
      expect(line, id).toContain(upstream.status === 'not-found' ? upstream.searched : upstream.link)
    }
  })
})
