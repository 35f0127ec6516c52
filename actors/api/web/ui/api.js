// The log-in and calls of the API. The token lives in sessionStorage and goes into Authorization alone: there are no cookies.

const PATIENCE_MS = 15000;

export const session = {
  get token() { return sessionStorage.getItem('token'); },
  get user() { return sessionStorage.getItem('user'); },
};

// `status` is 0 when no answer came.
export class Refusal extends Error {
  constructor(status, text) {
    super(text);
    this.status = status;
    this.wrongLogIn = this.notAllowed && text === 'Access Denied'; // Digital Rebar's API has no other code for it
  }

  // A change may have been made all the same.
  get outcomeUnknown() { return this.status === 0 || this.status === 504; }
  get notAllowed() { return this.status === 401 || this.status === 403; }
}

export const segment = encodeURIComponent;
export const segments = path => path.split('/').map(segment).join('/');

async function readJson(response) {
  const text = await response.text();
  return text ? JSON.parse(text) : null;
}

// Answers {value, headers}, or throws a Refusal. `readBody` makes the value of a successful response.
export async function request(method, path, {body, query, conditions, readBody = readJson, authorization = `Bearer ${session.token}`} = {}) {
  const headers = {Authorization: authorization, ...conditions};
  if (method !== 'GET') headers['Content-Type'] = 'application/json';
  const words = Object.entries(query ?? {}).filter(([, value]) => value).map(([name, value]) => `${name}=${segment(value)}`);
  let answer, value;
  try {
    answer = await fetch(`../api/v3/${path}${words.length ? '?' : ''}${words.join('&')}`,
      {method, headers, body: body && JSON.stringify(body), credentials: 'omit', cache: 'no-store', signal: AbortSignal.timeout(PATIENCE_MS)});
    value = await (answer.ok ? readBody : readJson)(answer);
  } catch {
    throw new Refusal(0, `${location.host} does not respond.`);
  }
  if (!answer.ok) throw new Refusal(answer.status, value?.Messages?.join('. ') ?? `${location.host} returned status ${answer.status}.`);
  return {value, headers: answer.headers};
}

export const call = async (...words) => (await request(...words)).value;

export async function logIn(user, password) {
  const pair = btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)));
  const answer = await call('GET', `users/${segment(user)}/token`, {query: {ttl: '8h'}, authorization: `Basic ${pair}`});
  sessionStorage.setItem('user', user);
  sessionStorage.setItem('token', answer.Token);
}

export function forgetLogIn() {
  sessionStorage.clear();
}
