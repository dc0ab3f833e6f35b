/** Starts the files of the project `long` in the order of the arguments, in which `npm run test:slow` gives them turns. */
import { relative } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

export class Sequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    if (files.some(({ project }) => project.name !== 'long')) return sorted
    const turnOf = ({ moduleId }: TestSpecification): number =>
      process.argv.indexOf(relative(this.ctx.config.root, moduleId))
    return sorted.toSorted((a, b) => turnOf(a) - turnOf(b))
  }
}
