import '../app.css';
import { mount } from 'svelte';
import type { ReportData } from './data.ts';
import Report from './Report.svelte';

const data = JSON.parse(document.getElementById('report')!.textContent) as ReportData;
mount(Report, { target: document.getElementById('app')!, props: { data } });
