import { KEELSON_VERSION } from '../../os/program/version.ts'
import { runCtlHere } from './ctl.ts'

/** `keelson version`. etcdctl's lines stay first, where scripts read them. */
export async function runVersion(): Promise<number> {
  const status = await runCtlHere(['version'])
  if (status === 0) console.log(`Keelson version: ${KEELSON_VERSION}`)
  return status
}
