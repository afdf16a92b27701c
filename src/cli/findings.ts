import { printable } from '../base/index.ts'
import { show, write, type OutputFormatFlag, styled } from './printer.ts'
import { NOT_CHECKED, type HealthFinding, failsCheck, remedyLabel } from '../base/health/finding.ts'

const COLORS = { ok: 'green', warning: 'yellow', failure: 'red' } as const
const LEVEL_WIDTH = 9
const CHECK_WIDTH = 14

/** Prints the findings of `doctor` or `status`, and sets the exit status. JSON gets all fields. */
export async function showFindings(
  report: { readonly findings: readonly HealthFinding[] },
  { output, strict }: OutputFormatFlag & { readonly strict?: boolean },
): Promise<void> {
  const { findings } = report
  const ok = !findings.some((finding) => failsCheck(finding, strict))
  if (!ok) process.exitCode = 1
  if (output === 'simple') return write(findingLines(findings))
  const head = ['level', 'check', 'finding', 'remedy']
  const rows = findings.map(({ level, check, message, remedy = '' }) =>
    [level, check, message, remedy].map(printable),
  )
  await show({ json: { ok, ...report }, head, rows }, output)
}

/** The findings as text for a terminal. */
export function findingLines(findings: readonly HealthFinding[]): string {
  return findings.map(linesOf).join('')
}

function linesOf({ level, code, check, message, remedy }: HealthFinding): string {
  const word = code === NOT_CHECKED ? 'unknown' : level
  const first = `${styled(COLORS[level], word.padEnd(LEVEL_WIDTH))}${check.padEnd(CHECK_WIDTH)}${printable(message)}\n`
  if (remedy === undefined) return first
  const label = remedyLabel({ code })
  return `${first}${' '.repeat(LEVEL_WIDTH + CHECK_WIDTH)}${label}: ${printable(remedy)}\n`
}
