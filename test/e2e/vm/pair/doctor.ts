import type { Vm } from '../vm.ts'
import type { HealthFinding } from '../../../../src/base/health/finding.ts'

/** No command mends these on a machine without a time server, a fast disk or Docker Hub. */
const OF_EMULATION = ['clock', 'disk', 'registry']

/** The warnings and failures of `keelson doctor`. */
export async function problemsOf(vm: Vm, flags = ''): Promise<HealthFinding[]> {
  const report = await vm.run(`keelson doctor ${flags} --output json || true`)
  const { findings } = JSON.parse(report) as { findings: HealthFinding[] }
  return findings.filter(({ check, level }) => level !== 'ok' && !OF_EMULATION.includes(check))
}

/** Runs the commands that `keelson doctor` prints, as they stand. Resolves with them. */
export async function followDoctor(vm: Vm, flags = ''): Promise<string[]> {
  const problems = await problemsOf(vm, flags)
  const commands = problems.flatMap(({ remedy = '' }) => /^run (sudo .*)/.exec(remedy)?.[1] ?? [])
  // `-e` would not stop at a failure before `&&`. apt-get may ask, as ufw does over ssh.
  for (const command of commands) await vm.run(`yes | { ${command}\n} || exit \${PIPESTATUS[1]}`)
  return commands
}
