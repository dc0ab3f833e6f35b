/**
 * Starts the files that replay stored runs first. Without the times of an earlier run, Vitest starts the largest files
 * first. These are small but slow, so one of them would run alone at the end, while the other processors are idle.
 */
import { BaseSequencer, type TestSpecification } from 'vitest/node'

const replaysStoredRuns = ({ moduleId }: TestSpecification): boolean =>
  /\/test\/(?:released\/|trial\/corpus\.test\.ts)/.test(moduleId)

export class Sequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    if (files.some(({ project }) => project.name === 'short')) return sorted
    return [...sorted.filter(replaysStoredRuns), ...sorted.filter(file => !replaysStoredRuns(file))]
  }
}
