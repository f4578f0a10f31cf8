// The work of a JavaScript handler: a call that fails or hangs when driver.py says so.
export async function callService(job) {
  const response = await fetch(process.env.SERVICE, {method: 'POST', body: job});
  if (!response.ok) throw new Error(`the service answered ${response.status}`);
}
