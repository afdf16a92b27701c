/** The label, with the value `true`, of a Node whose containers are only simulated. */
export const SIMULATED_LABEL = 'keelson.io/simulated'
