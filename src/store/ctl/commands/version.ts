import { command } from '../command.ts'

/** The etcdctl release whose output these commands reproduce. */
const ETCDCTL_VERSION = '3.7.3'
const API_VERSION = '3.7'

/** `version`: prints the emulated etcdctl and API versions. */
export const versionCommand = command('version', {
  about: 'Prints the version of etcdctl',
  run: async ({ ctl }) => {
    await ctl.say(`etcdctl version: ${ETCDCTL_VERSION}`, `API version: ${API_VERSION}`)
  },
})
