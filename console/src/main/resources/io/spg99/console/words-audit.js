// The texts of the page Audit log. They are fetched with the page, and added to the others.

import { WORDS } from './words.js';

const AUDIT_WORDS = {
  en: {
    audit_action: 'Action',
    audit_object: 'Object',
    audit_origin: 'From',
    audit_result: 'Result',
    audit_filter_object: 'Tenant or tenant/database',
    audit_filter_key: 'Name or ID of a key',
    audit_all_results: 'All results',
    audit_ok: 'Done',
    audit_refused: 'Refused',
    audit_failed: 'Failed',
    audit_no_key: 'No key',
    audit_times: 'Requests: {count}',
    audit_proxy: '{client} via {proxy}',
    audit_none: 'There are no such entries.',
    via_cli: 'Command line',
    via_mcp: 'MCP',
    via_sql: 'SQL',
  },
  ru: {
    audit_action: 'Действие',
    audit_object: 'Объект',
    audit_origin: 'Откуда',
    audit_result: 'Результат',
    audit_filter_object: 'Арендатор или арендатор/база',
    audit_filter_key: 'Имя или ID ключа',
    audit_all_results: 'Все результаты',
    audit_ok: 'Выполнено',
    audit_refused: 'Отклонено',
    audit_failed: 'Ошибка',
    audit_no_key: 'Без ключа',
    audit_times: 'Запросов: {count}',
    audit_proxy: '{client} через {proxy}',
    audit_none: 'Таких записей нет.',
    via_cli: 'Командная строка',
    via_mcp: 'MCP',
    via_sql: 'SQL',
  },
};

Object.assign(WORDS.en, AUDIT_WORDS.en);
Object.assign(WORDS.ru, AUDIT_WORDS.ru);
