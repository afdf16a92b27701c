import { command } from '../command.ts'

/** The etcdctl whose output this is. */
const ETCDCTL_VERSION = '3.7.3'
const API_VERSION = '3.7'

/** `version`: what this behaves as. */
export const versionCommand = command('version', {
  about: 'Prints the version of etcdctl',
  run: async ({ ctl }) => {
    await ctl.say(`etcdctl version: ${ETCDCTL_VERSION}`, `API version: ${API_VERSION}`)
  },
})
