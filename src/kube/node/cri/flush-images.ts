import { existsSync } from 'node:fs'
import { runProgram } from '../../../os/index.ts'
import type { CriClient } from './cri-client.ts'

/**
 * Writes the runtime's unpacked images to disk. containerd syncs its record of a layer but not the
 * files, so a power cut could leave an image that counts as present, and whose files are empty.
 */
export async function flushImages(cri: Pick<CriClient, 'call'>): Promise<void> {
  const dir = (await cri.call('ImageFsInfo', {})).imageFilesystems?.[0]?.fsId?.mountpoint
  if (dir !== undefined && existsSync(dir)) await runProgram(['sync', '-f', dir])
}
