/** How scenes are checked and repeated, without a JVM. */
import { describe, expect, it } from 'vitest'
import { SCENES } from './index.ts'
import { runScenes } from './run-scenes.ts'
import { checkScene, type Scene } from './scene.ts'
import { ONE_BROKER, THREE_BROKERS } from './stage/shapes.ts'
import { isKnownIssueId } from '../../src/catalogue/known-issues/known-issues.ts'
import { resultOn } from '../../src/catalogue/known-issues/evidence.ts'
import { RESULTS_BY_RELEASE } from '../../src/catalogue/known-issues/results-by-release.ts'

const OUTCOMES = { harm: { lost: 1 }, harmless: { lost: 0 } }
const HARM = { lost: 1 }
const HARMLESS = { lost: 0 }
const OTHER = { lost: 2 }
const FAILURE = new Error('no leader')

const settle = (outcome: unknown) => (outcome instanceof Error ? Promise.reject(outcome) : Promise.resolve(outcome))

describe('the result of a scene', () => {
  it.each([
    [HARM, HARMLESS, 'seen'],
    [HARMLESS, HARMLESS, 'not seen'],
    [HARM, HARM, 'unknown'],
    [HARM, OTHER, 'unknown'],
    [HARM, FAILURE, 'unknown'],
    [HARMLESS, HARM, 'unknown'],
    [OTHER, HARMLESS, 'unknown'],
    [FAILURE, HARMLESS, 'unknown'],
  ])('with %o, and %o in the control, is %s', async (inScene, inControl, verdict) => {
    const result = await checkScene(OUTCOMES, isControl => settle(isControl ? inControl : inScene))
    expect(result.verdict).toBe(verdict)
  })
})

describe('the runner', () => {
  const scene = (id: Scene['id'], more: Partial<Scene> = {}): Scene => ({
    id,
    does: '',
    control: '',
    shape: ONE_BROKER,
    play: () => Promise.reject(new Error('the venue plays')),
    ...OUTCOMES,
    ...more,
  })

  /** @param first what the first plays give; the others go as planned */
  async function run(scenes: readonly Scene[], first: unknown[] = [], failingStarts = 0) {
    const clusters: string[][] = []
    let open = 0
    const results = await runScenes(scenes, {
      tries: 3,
      report: () => {},
      async open() {
        if (failingStarts-- > 0) throw FAILURE
        expect(open++).toBe(0)
        const plays: string[] = []
        clusters.push(plays)
        return {
          play({ id }, isControl) {
            plays.push(isControl ? 'control' : id)
            return settle(first.shift() ?? (isControl ? HARMLESS : HARM))
          },
          close: async () => void open--,
        }
      },
    })
    expect(open).toBe(0)
    return { verdicts: results.map(result => result.verdict), clusters }
  }

  it('plays scenes of one shape on one cluster, each after its control', async () => {
    const scenes = [scene('KAFKA-14359'), scene('KAFKA-14034', { shape: THREE_BROKERS }), scene('KAFKA-17754')]
    expect(await run(scenes)).toEqual({
      verdicts: ['seen', 'seen', 'seen'],
      clusters: [
        ['control', 'KAFKA-14359', 'control', 'KAFKA-17754'],
        ['control', 'KAFKA-14034'],
      ],
    })
  })

  it('plays nothing on a spoiled cluster', async () => {
    const spoiling = [scene('KAFKA-14359', { spoils: 'scene' }), scene('KAFKA-14034', { spoils: 'both' })]
    expect((await run([...spoiling, scene('KAFKA-17754')])).clusters).toEqual([
      ['control', 'KAFKA-17754', 'control', 'KAFKA-14359'],
      ['control'],
      ['KAFKA-14034'],
    ])
  })

  it('repeats an unknown scene with its control on a new cluster, but not for ever', async () => {
    const both = ['control', 'KAFKA-14359']
    const scenes = [scene('KAFKA-14359')]
    expect(await run(scenes, [HARMLESS, FAILURE])).toEqual({ verdicts: ['seen'], clusters: [both, both] })
    expect(await run(scenes, [], 2)).toEqual({ verdicts: ['seen'], clusters: [both] })
    expect(await run(scenes, [HARM, HARM, HARM])).toEqual({
      verdicts: ['unknown'],
      clusters: [['control'], ['control'], ['control']],
    })
  })

  it('does not repeat a scene that was not seen', async () => {
    expect((await run([scene('KAFKA-14359')], [HARMLESS, HARMLESS])).verdicts).toEqual(['not seen'])
  })
})

describe('the list of scenes', () => {
  const ids = SCENES.map(scene => scene.id)

  it('names known issues, each once', () => {
    expect(ids.filter(id => !isKnownIssueId(id))).toEqual([])
    expect(ids).toEqual([...new Set(ids)])
  })

  it('has a reproducer for each recorded result', () => {
    for (const results of Object.values(RESULTS_BY_RELEASE))
      expect(ids).toEqual(expect.arrayContaining(Object.keys(results)))
  })

  it('counts a new reproducer as seen only on the simulated release', () => {
    const added = [{ id: 'new', does: '', control: '' }]
    const results = ['3.9.1', '4.3.1', '4.4.0'].map(release => resultOn(release, 'new', added))
    expect(results).toEqual(['not tried', 'seen', 'not tried'])
  })

  it('has no scene whose harm is harmless', () => {
    for (const { id, harm, harmless } of SCENES) expect(harm, id).not.toEqual(harmless)
  })
})
