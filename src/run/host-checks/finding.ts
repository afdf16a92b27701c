/** What one check has found. */
export interface Finding {
  readonly check: string
  /** A `failure` certainly keeps a node from working. A `warning` may, or costs a feature. */
  readonly level: 'ok' | 'warning' | 'failure'
  readonly message: string
  /** What mends it: a command after the word `run`, or else advice. */
  readonly remedy?: string
}

/** Makes the findings of one check. */
export interface Verdicts {
  readonly ok: (message: string) => Finding
  readonly warning: (message: string, remedy: string) => Finding
  readonly failure: (message: string, remedy: string) => Finding
}

/** The makers of findings for the check of that name. */
export function verdictsOf(check: string): Verdicts {
  return {
    ok: (message) => ({ check, level: 'ok', message }),
    warning: (message, remedy) => ({ check, level: 'warning', message, remedy }),
    failure: (message, remedy) => ({ check, level: 'failure', message, remedy }),
  }
}

/** A finding in one line. */
export function findingText({ message, remedy }: Finding): string {
  return remedy === undefined ? message : `${message}; ${remedy}`
}
