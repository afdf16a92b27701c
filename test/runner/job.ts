/** A test file, or a check such as the linter. */
export interface Job {
  readonly name: string
  readonly argv: readonly string[]
  readonly env: NodeJS.ProcessEnv
  /** The command with which a developer runs only this job again. */
  readonly repeat: string
  /** A job that prints no TAP counts as one test, and its exit status is the verdict. */
  readonly printsTap: boolean
  /**
   * How it shares the machine.
   * - `shared`: it runs beside others, as far as the cores suffice.
   * - `ports`: the same, but never beside another job that listens on etcd's default ports.
   * - `background`: it has no deadline by the real clock, and gets the time that others leave.
   * - `alone`: nothing runs beside it.
   */
  readonly sharing: 'shared' | 'ports' | 'background' | 'alone'
}

/** What a job takes, with all processes that it starts. */
export interface Cost {
  readonly seconds: number
  readonly cpuSeconds: number
}

export interface Counts {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
}

export interface Result extends Cost, Counts {
  readonly name: string
  readonly repeat: string
  /** Names the commit and the uncommitted changes that were tested. */
  readonly source: string
}
