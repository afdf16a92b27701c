import { serveTestCluster } from './index.ts'
import { tuneEngineForObjects } from '../../../os/supervisor/tune-engine.ts'

/** The child process that `startCluster` starts. It ends with its parent. */
export function runTestClusterChild(): Promise<never> {
  tuneEngineForObjects()
  return serveTestCluster()
}
