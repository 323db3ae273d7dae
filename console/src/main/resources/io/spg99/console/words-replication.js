// The texts of the tab Replication. They are fetched with the tab, and added to the others.

import { WORDS } from './words.js';

const REPLICATION_WORDS = {
  en: {
    replicas_hint: 'A replica starts at the first connection to the read DSN, and sleeps when it is idle. It copies no data.',
    replicas_most: 'Most replicas that may run',
    replicas_running: 'Running now',
    reader_lag: 'Lag',
    read_dsn: 'Read DSN',
    standby_none: 'No standby runs. One starts while the database is awake.',
    standby_starting: 'The standby is catching up, and cannot take over yet.',
    standby_following: 'The standby is ready to take over.',
    standby_node: 'Node',
    logical_hint: 'Consumers such as Debezium connect to the ordinary DSN and stream changes. A connected consumer keeps the database awake.',
    logical_turn_on: 'Turn on',
    logical_turn_off: 'Turn off',
    logical_off_question: 'Turn off logical replication for {name}?',
    logical_off_hint: 'All slots are dropped. Their consumers must copy the data again.',
    slots_none: 'There are no slots yet. Most consumers create their own when they first connect.',
    slot_plugin: 'Plugin',
    slot_consumer: 'Consumer',
    slot_active: 'Connected',
    slot_inactive: 'Not connected',
    slot_retained: 'Retained WAL',
  },
  ru: {
    replicas_hint: 'Реплика запускается при первом подключении по DSN для чтения и засыпает при простое. Данные не копируются.',
    replicas_most: 'Наибольшее число реплик',
    replicas_running: 'Работают сейчас',
    reader_lag: 'Отставание',
    read_dsn: 'DSN для чтения',
    standby_none: 'Резервный сервер не запущен. Он запускается, пока база работает.',
    standby_starting: 'Резервный сервер догоняет основной и пока не может его заменить.',
    standby_following: 'Резервный сервер готов заменить основной.',
    standby_node: 'Узел',
    logical_hint: 'Потребители, например Debezium, подключаются по обычному DSN и получают поток изменений. Пока потребитель подключён, база не засыпает.',
    logical_turn_on: 'Включить',
    logical_turn_off: 'Выключить',
    logical_off_question: 'Выключить логическую репликацию для {name}?',
    logical_off_hint: 'Все слоты будут удалены. Их потребителям придётся заново скопировать данные.',
    slots_none: 'Слотов пока нет. Обычно потребитель сам создаёт слот при первом подключении.',
    slot_plugin: 'Плагин',
    slot_consumer: 'Потребитель',
    slot_active: 'Подключён',
    slot_inactive: 'Не подключён',
    slot_retained: 'Удерживаемый WAL',
  },
};

Object.assign(WORDS.en, REPLICATION_WORDS.en);
Object.assign(WORDS.ru, REPLICATION_WORDS.ru);
