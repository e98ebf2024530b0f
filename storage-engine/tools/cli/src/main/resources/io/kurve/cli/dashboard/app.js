// Polls the dashboard's process, and draws the sections.

import { Capacity, Disks } from './disks.js';
import { fill } from './dom.js';
import { Feeds } from './feeds.js';
import { Health } from './health.js';
import { Plots } from './plots.js';
import { Backups, Snapshots } from './protection.js';
import { Rebuilds } from './repair.js';
import { Volumes } from './volumes.js';

const POLL_MS = 2000;
const REQUEST_LIMIT_MS = 15_000;

const initial = JSON.parse(document.getElementById('state').textContent);
const feeds = new Feeds();
const health = new Health(render);
const plots = new Plots();
const volumes = new Volumes();
const backups = new Backups();
const sections = [new Capacity(), new Disks(), plots, new Snapshots(), backups, new Rebuilds()];

function render() {
  sections.forEach((section) => section.render(feeds));
  volumes.render(feeds, plots.selection);
  health.render(feeds, [...volumes.findings(), ...backups.findings()]);
}

async function update() {
  try {
    const response = await fetch(`state?${feeds.versions()}`, { signal: AbortSignal.timeout(REQUEST_LIMIT_MS) });
    const state = await response.json();
    // Another cluster's dashboard has taken the port.
    if (state.cluster !== initial.cluster) location.reload();
    feeds.accept(state.feeds);
  } catch (failure) {
    console.info('The dashboard does not answer:', failure);
    feeds.disconnected = true;
  }
}

/** Also draws while a request hangs, so that the data's age keeps counting. */
function poll() {
  let running = false;
  const tick = async () => {
    if (!running) {
      running = true;
      await update();
      running = false;
    }
    render();
  };
  setInterval(tick, POLL_MS);
  // Browsers slow the timers of hidden tabs.
  document.addEventListener('visibilitychange', () => {
    render();
    tick();
  });
}

function offerThemes() {
  const choice = document.getElementById('theme');
  const apply = () => { document.documentElement.dataset.theme = choice.value; };
  choice.value = localStorage.getItem('kurve-theme') ?? 'auto';
  choice.addEventListener('change', () => {
    localStorage.setItem('kurve-theme', choice.value);
    apply();
  });
  apply();
}

document.addEventListener('click', ({ target }) => {
  const button = target.closest('[data-plot]');
  if (button) {
    plots.selection = volumes.selection(Number(button.dataset.plot));
    render();
    document.getElementById('io').scrollIntoView({ block: 'nearest' });
  }
});

fill(document.getElementById('cluster'), `Cluster ${initial.cluster} · read-only`);
feeds.accept(initial.feeds);
render();
poll();
offerThemes();
