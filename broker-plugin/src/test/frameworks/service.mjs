// The work of a JavaScript handler: a call that fails or hangs when driver.py says so.
export async function callService(job) {
  const response = await fetch(process.env.SERVICE, {method: 'POST', body: job});
  if (!response.ok) throw new Error(`the service answered ${response.status}`);
}

// Returns the request that request_scenario.py wants for this delivery, as [verb, ms], or null if the job is done.
export async function askService(job, headers) {
  const response = await fetch(process.env.SERVICE, {method: 'POST', body: `${job} ${headers['x-postponed-count'] ?? 0}`});
  const answer = await response.text();
  return answer ? answer.split(' ') : null;
}
