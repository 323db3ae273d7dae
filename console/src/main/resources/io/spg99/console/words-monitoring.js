// The texts of the tabs Queries and Logs, and of plans. They are fetched with those, and added to the others.

import { WORDS } from './words.js';

const MONITORING_WORDS = {
  en: {
    statement: 'Statement',
    q_total_ms: 'Total time',
    q_mean_ms: 'Mean',
    q_max_ms: 'Maximum',
    q_calls: 'Calls',
    q_rows: 'Rows',
    q_blocks_read: 'Blocks read',
    download: 'Download',
    plan_cost: 'estimated cost {cost}',
    plan_expected: '{count} expected',
    plan_share: 'This step’s share of the total',
    running_now: 'Running now',
    nothing_runs: 'No statement is running.',
    nothing_runs_asleep: 'The database runs no statement: it is asleep.',
    cancel_query: 'Cancel',
    query_cancelled: 'The statement is being cancelled.',
    no_statistics: 'No statements yet',
    no_statistics_hint: 'Statement statistics appear here. They are kept while the database sleeps.',
    percentiles: 'These are totals since the database was created. PostgreSQL records the mean and the maximum time, but no percentiles.',
    search_logs: 'Search in the log',
    no_logs: 'Nothing logged yet',
    no_logs_hint: 'Errors and warnings that clients cause appear here at once. To log slow statements too, run:',
    plan_hint: 'Show the plan without running the statement. This wakes the database.',
  },
  ru: {
    statement: 'Запрос',
    q_total_ms: 'Всего',
    q_mean_ms: 'В среднем',
    q_max_ms: 'Максимум',
    q_calls: 'Вызовы',
    q_rows: 'Строки',
    q_blocks_read: 'Прочитано блоков',
    download: 'Скачать',
    plan_cost: 'оценка стоимости {cost}',
    plan_expected: 'ожидалось: {count}',
    plan_share: 'Доля этого шага в общем итоге',
    running_now: 'Выполняются сейчас',
    nothing_runs: 'Сейчас запросов нет.',
    nothing_runs_asleep: 'Запросов нет: база спит.',
    cancel_query: 'Отменить',
    query_cancelled: 'Запрос отменяется.',
    no_statistics: 'Запросов пока не было',
    no_statistics_hint: 'Здесь появится статистика запросов. Она сохраняется, пока база спит.',
    percentiles: 'Сумма за всё время работы базы. PostgreSQL хранит среднее и наибольшее время запроса, но не перцентили.',
    search_logs: 'Поиск в логах',
    no_logs: 'Записей пока нет',
    no_logs_hint: 'Здесь сразу появляются ошибки и предупреждения клиентов. Чтобы записывать и медленные запросы, выполните:',
    plan_hint: 'Показать план, не выполняя запрос. База при этом проснётся.',
  },
};

Object.assign(WORDS.en, MONITORING_WORDS.en);
Object.assign(WORDS.ru, MONITORING_WORDS.ru);
