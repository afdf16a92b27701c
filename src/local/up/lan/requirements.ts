import { checkForRealNodes } from '../../../machines/doctor/host-checks/up-checks.ts'
import { findingText } from '../../../base/health/finding.ts'

/** Why this host cannot run machines, and what changes that; undefined if it can. */
export async function findObstacle(): Promise<string | undefined> {
  const failure = (await checkForRealNodes()).find(({ level }) => level === 'failure')
  return failure && findingText(failure)
}
