/**
 * Puts the variables and setup commands that the user has given to `trial init` into each draft config. They replace
 * what `init` has guessed for the same purpose.
 */
import { missesTable } from '../command/failed-statements.ts'
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import type { GivenInput } from '../given/given-input.ts'
import { migrated, migrationText } from './tables-learner.ts'

export class GivenLearner implements Learner {
  private readonly given: GivenInput
  /**
   * The draft with the guessed migrations. They are held back until a table is missing or a setup command fails,
   * because the user's setup may create the tables itself.
   */
  private withheld: Draft | undefined = undefined
  private withholds: boolean
  private hasProposed = false

  constructor(given: GivenInput) {
    this.given = given
    this.withholds = (given.setup ?? []).length > 0
  }

  prepare(draft: Draft): Draft {
    const { envFiles = new Map<string, never>(), env = {}, setup = [] } = this.given
    const ofFiles: Readonly<Record<string, string>> = Object.assign({}, ...envFiles.values())
    // `env` overrides the user's env files. A guess for a variable that they set is therefore dropped, unless it has a
    // placeholder such as `{postgres}`, which points at a server of the trial.
    const kept = Object.entries(draft.env).filter(([name, value]) => !ofFiles[name] || /\{[\w.]+\}/.test(value))
    const guessed = (draft.setup ?? []).filter(one => typeof one !== 'string')
    const bare = migrated({ ...draft, setup: [] }, [])
    if (this.withholds && JSON.stringify(bare) !== JSON.stringify({ ...draft, setup: guessed })) this.withheld = draft
    return {
      ...(this.withholds ? bare : draft),
      envFile: [...envFiles.keys()],
      env: { ...Object.fromEntries(kept), ...env },
      setup: [...(this.withholds ? [] : guessed), ...setup],
    }
  }

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    const { withheld } = this
    if (withheld === undefined || this.hasProposed || (!observed.refusal?.output && !missesTable(observed)))
      return undefined
    const { postgres, stores, setup = [] } = withheld
    const isKept = ({ refusal }: Observed): boolean => {
      // If the setup still fails, the migrations are held back again, so that the user sees the original error.
      this.withholds = refusal !== undefined
      return !this.withholds
    }
    this.withholds = false
    this.hasProposed = true
    const next = migrated({ ...draft, setup }, (postgres ?? stores?.mysql)?.migrations ?? [])
    return { draft: next, because: 'with the migrations before the setup', isKept }
  }

  tell() {
    const { postgres, stores } = (this.withholds && this.withheld) || {}
    const left = ((postgres ?? stores?.mysql)?.migrations ?? []).map(migrationText).join(', ')
    return {
      assumes: left === '' ? [] : [`not run   ${left}: add it to \`migrations\` unless \`setup\` creates all tables`],
    }
  }
}
