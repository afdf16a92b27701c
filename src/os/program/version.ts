import { readFileSync } from 'node:fs'
import { packageFile } from '../../base/packages/index.ts'

const manifest = JSON.parse(readFileSync(packageFile('package.json'), 'utf8')) as {
  version: string
}

/** Keelson's own version; the API version that is served is server's `API_VERSION`. */
export const KEELSON_VERSION: string = manifest.version
