/** Defines a step of a GitHub Actions job, for the workflow that `trial init` writes. */

export interface WorkflowStep {
  readonly name?: string
  readonly uses?: string
  readonly if?: string
  readonly with?: Readonly<Record<string, string | number | boolean>>
  readonly run?: string
  readonly 'working-directory'?: string
  readonly env?: Readonly<Record<string, string>>
}

/** @param folder the working directory, relative to the repository */
export const runIn = (folder: string, run: string): WorkflowStep => ({
  run,
  ...(folder !== '' && { 'working-directory': folder }),
})
